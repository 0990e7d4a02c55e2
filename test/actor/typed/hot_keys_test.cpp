// Keys that block or flood a partition of a real node.
#include "rooms.hpp"

#include <future>
#include <thread>

#include <test/actor/node/http_client.hpp>

using namespace rooms;
using troupe::test::ask_http;
using troupe::test::eventually;
using troupe::test::with_http;

TEST_CASE("hot key: health and the load name a key that blocks messages",
          "[actor][typed]") {
  troupe::node node{with_http("n")};
  auto rooms = node.spawn_region<room_actor>(
      {.partitions = 1, .durability = troupe::durability::none});
  REQUIRE_FALSE(node.start());
  auto says = [&](const std::string& path, const std::string& text) {
    return ask_http(node, "GET", path).body.contains(text);
  };
  rooms.tell("stuck", relay({"other"}, 1, Relay::HANG));
  rooms.tell("stuck", Bump{});
  CHECK(eventually([&] {
    return says("/v1/health", "a handler of key 'stuck' in partition 0");
  }));
  CHECK(eventually([&] {
    return says("/v1/load", R"("trouble":"blocked")")
           && says("/v1/load", R"("key":"stuck")");
  }));
  CHECK(rooms.ask("free", Read{}).get());
  node.stop(troupe::node::stop_kind::now);
}

TEST_CASE("hot key: health reports exceptions and timeouts, if they are many",
          "[actor][typed]") {
  troupe::node node{with_http("n")};
  auto rooms = node.spawn_region<room_actor>(
      {.partitions = 4, .durability = troupe::durability::none});
  REQUIRE_FALSE(node.start());
  auto says = [&](const std::string& text) {
    return ask_http(node, "GET", "/v1/health").body.contains(text);
  };
  auto waits_for =
      GENERATE(std::vector<std::string>{}, std::vector<std::string>{"other"});
  for (int i = 0; i < 12; ++i) {
    auto key = std::to_string(i);
    auto throws = relay(waits_for, 1, Relay::IN_TURN, Relay::THROW);
    CHECK_FALSE(rooms.ask(key, throws).get());
    auto hangs = relay({"bureau"}, 1, Relay::HANG);
    CHECK_FALSE(rooms.ask(key, hangs).timeout(200ms).get());
  }
  CHECK(eventually([&] { return says("12 handlers of region room on n"); }));
  CHECK(
      eventually([&] { return says("lately, such as one of key 'bureau'"); }));
  node.stop(troupe::node::stop_kind::now);
}

TEST_CASE("hot key: another key does not wait for its whole backlog",
          "[actor][typed]") {
  constexpr int backlog = 300;
  struct slow : room_actor {
    slow(caf::actor_config& cfg, troupe::partition_context context,
         std::shared_future<void> queued)
        : room_actor(cfg, std::move(context)), queued(std::move(queued)) {}
    using room_actor::on;
    void on(const std::string&, const Bump&) {
      queued.wait();
      std::this_thread::sleep_for(2ms);
      ++bumps;
    }
    Total on(const std::string&, const Read&) const {
      Total out;
      out.set_value(bumps);
      return out;
    }
    std::shared_future<void> queued;
    int bumps = 0;
  };
  std::promise<void> queued;
  troupe::node node{with_http("n")};
  auto rooms = node.spawn_region<slow>(
      {.partitions = 1, .durability = troupe::durability::none},
      queued.get_future().share());
  REQUIRE_FALSE(node.start());
  REQUIRE(rooms.ask("quiet", Read{}).get());
  for (int i = 0; i < backlog; ++i)
    REQUIRE(rooms.tell("hot", Bump{}) == errc::none);
  std::promise<std::int64_t> seen;
  rooms.ask("quiet", Read{}).then([&](const reply<Total>& bumps) {
    seen.set_value(bumps ? bumps->value() : backlog);
  });
  queued.set_value();
  CHECK(seen.get_future().get() < 30);
  CHECK(rooms.ask("hot", Read{}).get()->value() == backlog);
}
