// NATS and Redis, each with one server and its own C client.
#include <hiredis/hiredis.h>
#include <nats/nats.h>
#include <sys/socket.h>

#include <thread>

#include <test/bench/compare/load.hpp>
#include <test/nats_server.hpp>

#include "fan_out.hpp"

namespace topics_bench {

namespace {

void check(natsStatus status) {
  if (status != NATS_OK)
    compare::fail(std::string{"NATS: "} + natsStatus_GetText(status));
}

class nats_fan_out final : public fan_out {
public:
  explicit nats_fan_out(const audience& all) : payload_(all.payload) {
    check(nats_SetMessageDeliveryPoolSize(2));
    for (int i = 0; i < 3; ++i)
      connect();
    for (auto& key : all.keys)
      for (std::size_t i = 0; i < all.subscribers; ++i) {
        auto& added = subscriptions_.emplace_back();
        check(natsConnection_Subscribe(&added, connections_[1 + i % 2],
                                       key.c_str(), count, this));
      }
    for (auto* one : connections_)
      check(natsConnection_Flush(one));
  }
  ~nats_fan_out() override {
    std::ranges::for_each(connections_, natsConnection_Close);
    std::ranges::for_each(subscriptions_, natsSubscription_Destroy);
    std::ranges::for_each(connections_, natsConnection_Destroy);
  }

  void publish(const std::string& key) override {
    check(natsConnection_PublishString(connections_[0], key.c_str(),
                                       payload_.c_str()));
  }

private:
  static void count(natsConnection*, natsSubscription*, natsMsg* message,
                    void* self) {
    static_cast<nats_fan_out*>(self)->deliveries.add(1);
    natsMsg_Destroy(message);
  }

  void connect() {
    natsOptions* options = nullptr;
    check(natsOptions_Create(&options));
    check(natsOptions_SetURL(options, server_.url().c_str()));
    check(natsOptions_UseGlobalMessageDelivery(options, true));
    check(natsConnection_Connect(&connections_.emplace_back(), options));
    natsOptions_Destroy(options);
  }

  troupe::test::nats_server server_{NATS_SERVER};
  const std::string payload_;
  std::vector<natsConnection*> connections_;
  std::vector<natsSubscription*> subscriptions_;
};

// A connection subscribes to a channel only once. So few subscribers get a
// connection each, and many share two, with different patterns for one channel.
class redis_fan_out final : public fan_out {
public:
  explicit redis_fan_out(const audience& all) : payload_(all.payload) {
    bool has_patterns = all.subscribers > 10;
    auto readers = has_patterns ? 2 : all.subscribers;
    for (std::size_t i = 0; i <= readers; ++i)
      connect();
    for (std::size_t i = 0; i < all.subscribers; ++i) {
      auto* to = connections_[1 + i % readers];
      for (auto& key : all.keys)
        has_patterns ? redisAppendCommand(to, "PSUBSCRIBE %s",
                                          pattern_for(key, i).c_str())
                     : redisAppendCommand(to, "SUBSCRIBE %s", key.c_str());
      for (std::size_t left = all.keys.size(); left > 0; --left)
        read(to);
    }
    for (std::size_t i = 1; i <= readers; ++i)
      threads_.emplace_back([this, from = connections_[i]] {
        while (read(from))
          deliveries.add(1);
      });
  }
  ~redis_fan_out() override {
    server_.kill();
    threads_.clear();
    std::ranges::for_each(connections_, redisFree);
  }

  void publish(const std::string& key) override {
    redisAppendCommand(connections_[0], "PUBLISH %s %s", key.c_str(),
                       payload_.c_str());
    ++unanswered_;
  }
  void flush() override {
    for (; unanswered_ > 0; --unanswered_)
      read(connections_[0]);
  }

private:
  static std::string pattern_for(const std::string& key, std::size_t number) {
    return '[' + key.substr(0, 1) + std::to_string(number) + ']'
           + key.substr(1);
  }

  static bool read(redisContext* from) {
    void* reply = nullptr;
    bool has_reply = redisGetReply(from, &reply) == REDIS_OK;
    freeReplyObject(reply);
    return has_reply;
  }

  void connect() {
    bool is_up = troupe::chaos::eventually(std::chrono::seconds{10}, [this] {
      auto* next = redisConnect("127.0.0.1", std::stoi(port_));
      bool is_connected = next->err == 0;
      is_connected ? connections_.push_back(next) : redisFree(next);
      return is_connected;
    });
    if (!is_up)
      compare::fail("Redis does not start: " + server_.output());
  }

  troupe::chaos::scratch_directory folder_;
  const std::string port_ = troupe::test::free_port("127.0.0.1");
  troupe::chaos::process server_{{REDIS_SERVER, "--bind", "127.0.0.1", "--port",
                                  port_, "--save", "", "--dir", folder_.path()},
                                 folder_.path() + "/log"};
  const std::string payload_;
  std::vector<redisContext*> connections_;
  std::vector<std::jthread> threads_;
  std::size_t unanswered_ = 0;
};

} // namespace

std::unique_ptr<fan_out> start_nats(const audience& all) {
  return std::make_unique<nats_fan_out>(all);
}

std::unique_ptr<fan_out> start_redis(const audience& all) {
  return std::make_unique<redis_fan_out>(all);
}

} // namespace topics_bench
