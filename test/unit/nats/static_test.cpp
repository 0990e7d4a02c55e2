// Processes that run one partition each, and know of no others.
#include <test/catch.hpp>

#include <algorithm>
#include <cstdlib>
#include <mutex>
#include <set>

#include <caf/scoped_actor.hpp>

#include <test/chaos/harness/http_client.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/nats.hpp>

#include "post_office.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct seen {
  std::mutex mutex;
  std::multiset<std::string> keys;

  std::size_t size() {
    std::lock_guard guard{mutex};
    return keys.size();
  }
};

class postman final : public partition {
public:
  postman(caf::actor_config& cfg, partition_context context, seen& to)
      : partition(cfg, context), to_(to) {}

  caf::behavior make_behavior() override {
    return {[this](const std::string& key, const test::Add&) {
      std::lock_guard guard{to_.mutex};
      to_.keys.insert(key);
    }};
  }

private:
  seen& to_;
};

} // namespace

TEST_CASE("static partitions: each process gets the messages of its number",
          "[actor][nats]") {
  test::post_office office;
  constexpr std::uint32_t partitions = 3;
  nats::client nats{{.servers = {office.url()}}};
  seen all[partitions];
  std::vector<std::unique_ptr<node>> nodes;
  std::vector<region> mail;
  for (std::uint32_t i = 0; i < partitions; ++i) {
    node_options options;
    options.data = office.data.path() + "/node" + std::to_string(i);
    options.name = "mail-" + std::to_string(i);
    auto& one = *nodes.emplace_back(std::make_unique<node>(options));
    mail.push_back(one.spawn_region<postman>(
        "mail", {.partitions = partitions, .only = ordinal{i}},
        std::ref(all[i])));
    REQUIRE_FALSE(
        nats.feed(one, mail.back(),
                  {.stream = "MAIL", .subject = "mail.{{partition}}.{{key}}"}));
    REQUIRE_FALSE(one.start());
  }
  CHECK_FALSE(nats.publisher({.subject = "mail.{{partition}}.{{key}}"}));
  auto out = nats.publisher(
      {.subject = "mail.{{partition}}.{{key}}", .partitions = partitions});
  REQUIRE(out);
  test::Add add;
  add.set_by_how_much(1);
  for (int i = 0; i < 100; ++i)
    CHECK(out->send("k" + std::to_string(i), add) == errc::none);
  CHECK(out->flush(10s) == 0);
  CHECK(chaos::eventually(30s, [&] {
    return all[0].size() + all[1].size() + all[2].size() == 100;
  }));
  for (std::uint32_t i = 0; i < partitions; ++i)
    for (auto& key : all[i].keys) {
      CHECK(partition_of(key, partitions) == i);
      CHECK(all[i].keys.count(key) == 1);
    }
  // The number in the subject decides, whoever has put it there.
  auto to_first = nats.publisher({.subject = "mail.0.{{key}}"});
  REQUIRE(to_first);
  auto before = all[0].size();
  for (int i = 0; i < 10; ++i)
    CHECK(to_first->send("other" + std::to_string(i), add) == errc::none);
  CHECK(chaos::eventually(30s, [&] { return all[0].size() == before + 10; }));
  // Others' keys are refused at once.
  auto key = *all[1].keys.begin();
  CHECK(mail[0].send(key, add) == errc::no_owner);
  CHECK(mail[1].send(key, add) == errc::none);
}

TEST_CASE("static partitions: a subject without the number is read for the "
          "process's own keys",
          "[actor][nats]") {
  test::post_office office;
  nats::client nats{{.servers = {office.url()}}};
  auto out = nats.publisher({.subject = "mail.{{key}}"});
  REQUIRE(out);
  test::Add add;
  std::size_t mine = 0;
  for (int i = 0; i < 100; ++i) {
    auto key = "k" + std::to_string(i);
    mine += partition_of(key, 3) == 1;
    CHECK(out->send(key, add) == errc::none);
  }
  CHECK(out->flush(10s) == 0);
  seen got;
  node_options options;
  options.temporary_data = true;
  node one{options};
  auto mail = one.spawn_region<postman>(
      "mail", {.partitions = 3, .only = ordinal{1}}, std::ref(got));
  nats::feed_options how{.stream = "MAIL", .subject = "mail.{{key}}"};
  REQUIRE_FALSE(nats.feed(one, mail, how));
  CHECK(nats.feed(one, mail, how).code == errc::conflict);
  REQUIRE_FALSE(one.start());
  CHECK(chaos::eventually(30s, [&] { return got.size() == mine; }));
  for (auto& key : got.keys)
    CHECK(partition_of(key, 3) == 1);
}

TEST_CASE(
    "static partitions: what is in no stream goes by the subject's number "
    "too",
    "[actor][nats]") {
  test::post_office office;
  nats::client nats{{.servers = {office.url()}}};
  test::Add add;
  seen got;
  node_options options;
  options.temporary_data = true;
  node one{options};
  auto mail = one.spawn_region<postman>(
      "mail", {.partitions = 3, .only = ordinal{1}}, std::ref(got));
  REQUIRE_FALSE(nats.feed(one, mail,
                          {.subject = "now.{{partition}}.{{key}}",
                           .type = troupe::type_name_of(add)}));
  REQUIRE_FALSE(one.start());
  auto publish = [&](const std::string& subject) {
    natsConnection_PublishString(office.line, subject.c_str(), "");
  };
  REQUIRE(chaos::eventually(30s, [&] { // it subscribes soon
    publish("now.1.first");
    return got.size() > 0;
  }));
  for (int i = 0; i < 20; ++i)
    publish("now." + std::to_string(i % 2) + ".k" + std::to_string(i));
  auto all = [&] {
    std::lock_guard guard{got.mutex};
    return std::count_if(got.keys.begin(), got.keys.end(),
                         [](auto& key) { return key.starts_with("k"); });
  };
  CHECK(chaos::eventually(30s, [&] { return all() == 10; }));
  CHECK(got.keys.count("k1") == 1);
  CHECK(got.keys.count("k0") == 0);
}

TEST_CASE("static partitions: a process without a number does not start",
          "[actor][nats]") {
  auto start = [](const region_options& how,
                  std::vector<std::string> join = {}) {
    node_options options;
    options.join = std::move(join);
    node one{options};
    seen none;
    one.spawn_region<postman>("mail", how, std::ref(none));
    return one.start();
  };
  ::setenv("PARTITION_INDEX", "7", 1);
  auto why = start({.partitions = 4, .only = ordinal{}});
  CHECK(why.detail.find("no partition 7 among 4: PARTITION_INDEX is '7'")
        != std::string::npos);
  ::setenv("PARTITION_INDEX", "first", 1);
  why = start({.partitions = 4, .only = ordinal{}});
  CHECK(why.detail.find("has no partition index: PARTITION_INDEX is 'first'")
        != std::string::npos);
  ::setenv("PARTITION_INDEX", "", 1);
  ::setenv("HOSTNAME", "order-3", 1);
  CHECK(ordinal{}.number() == 3u);
  CHECK(start({.partitions = 4, .only = ordinal{3}}, {"127.0.0.1:1"}).code
        == errc::invalid_setting);
  ::unsetenv("PARTITION_INDEX");
}

TEST_CASE("static partitions: of two processes with one number the newer reads",
          "[actor][nats]") {
  test::post_office office;
  struct process {
    explicit process(const test::post_office& of, int number)
        : nats{{.servers = {of.url()}}} {
      node_options options;
      options.data = of.data.path() + "/twin" + std::to_string(number);
      options.http = "127.0.0.1:0";
      by.emplace(options);
      auto mail = by->spawn_region<postman>(
          "mail", {.partitions = 2, .only = ordinal{0}}, std::ref(got));
      REQUIRE_FALSE(nats.feed(
          *by, mail,
          {.stream = "MAIL", .subject = "mail.{{partition}}.{{key}}"}));
      REQUIRE_FALSE(by->start());
    }
    bool has(std::size_t count) {
      return chaos::eventually(30s, [&] { return got.size() == count; });
    }
    nats::client nats;
    seen got;
    std::optional<node> by;
  };
  nats::client nats{{.servers = {office.url()}}};
  auto out = nats.publisher(
      {.subject = "mail.{{partition}}.{{key}}", .partitions = 1});
  REQUIRE(out);
  test::Add add;
  auto send = [&] {
    CHECK(out->send("alice", add) == errc::none);
    CHECK(out->flush(10s) == 0);
  };
  send();
  process first{office, 1};
  CHECK(first.has(1));
  auto second = std::make_unique<process>(office, 2);
  CHECK(second->has(1));
  chaos::http_client asks{first.by->http_address()};
  CHECK(chaos::eventually(30s, [&] {
    return asks.get("/v1/health").text.find("runs partition 0 too")
           != std::string::npos;
  }));
  send();
  CHECK(second->has(2));
  CHECK(first.got.size() == 1);
  second->by->stop();
  second.reset();
  CHECK(first.has(2));
}
