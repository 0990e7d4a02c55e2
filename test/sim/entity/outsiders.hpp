// A client and watchers for the simulated world. The client is the real core,
// whose links lead to the real checks and conversions of a node.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include <troupe/cluster/client/client_core.hpp>
#include <troupe/cluster/entity/caller/watch_hub.hpp>
#include <troupe/cluster/protocol/frame_reader.hpp>

#include "world.hpp"

namespace probe {

class outside_client : public troupe::entities::caller_access<outside_client>,
                       private troupe::entities::call_port,
                       private troupe::clients::ports {
public:
  outside_client(world& in, std::string caller);

  troupe::entities::call_port& entity_port() { return *this; }
  /// Delivers one frame, or ends a link.
  void step(bool with_faults);
  /// Delivers all frames.
  void run();

private:
  struct link {
    unsigned node;
    std::deque<std::string> to_node{};
    std::deque<std::string> to_client{};
    troupe::protocol::frame_reader reader{};
    bool has_left = false;
  };
  using link_ptr = std::shared_ptr<link>;

  troupe::errc start(troupe::entities::call&& request) override;
  void start_and_wait(troupe::entities::call&&) override { FAIL(); }
  void dial(std::uint64_t id, const std::string& address) override;
  void send(std::uint64_t id, std::string frame) override;
  void close(std::uint64_t id) override;
  void finished(troupe::entities::call& request, std::size_t,
                const troupe::entities::outcome& result) override {
    request.done(result);
  }
  void watched(std::uint64_t, bool, const troupe::entities::outcome&) override {
    FAIL();
  }

  bool deliver(std::uint64_t id, bool to_node);
  void serve(const link_ptr& from);
  void answer(link& to, troupe::v1::NodeFrame frame);

  world& world_;
  std::string caller_;
  troupe::clients::client_core core_;
  std::map<std::uint64_t, link_ptr> links_;
  std::vector<link_ptr> abandoned_; // their nodes may still read them
};

/// Watchers of random keys on both nodes, some of which are slow.
class watchers {
public:
  explicit watchers(world& in);

  void step();
  /// Resumes all watchers.
  void run();
  /// Each has seen only committed states, in order, and at last the final one.
  void audit(std::map<std::string, Record> records) const;

private:
  struct watcher {
    unsigned node;
    std::string key;
    std::uint64_t id;
    std::vector<Record> seen{};
  };

  void exchange();
  void deliver(unsigned node,
               const troupe::entities::watch_hub::deliveries& states);

  world& world_;
  std::deque<troupe::entities::watch_hub> hubs_;
  std::vector<watcher> all_;
};

} // namespace probe
