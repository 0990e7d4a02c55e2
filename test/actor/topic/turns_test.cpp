// Work that waits for a key of a publisher.
#include "beats.hpp"

using namespace beats;

namespace {

/// A whisper holds its key's turn until the actor ends.
struct stuck_drum : drum_actor {
  using drum_actor::drum_actor;
  using drum_actor::on;

  task<void> on(const std::string& key, const Whisper&) {
    *co_await ask<drum>(key, beat()).timeout(5min);
  }
  caf::response_promise on(const std::string&, const Beat&) {
    return never = make_response_promise();
  }
  void on_exit() override { never = {}; }

  caf::response_promise never;
};

} // namespace

TEST_CASE("presence: a change behind a handler that a drain ends is not lost",
          "[actor][topic]") {
  troupe::testing::cluster c{3};
  auto drums = c.spawn_region<stuck_drum>(
      {.partitions = 1, .durability = troupe::durability::none});
  c.settle();
  auto owner = *drums.owner(0u), node = (owner + 1) % 3;
  auto ann = std::make_shared<heard>();
  auto actor = c.system(node).spawn(listener, ann);
  c.via(node).subscribe<drum>(actor, "k", follow("ann"));
  c.run_until([&] { return ann->is_live; });
  c.via(node).tell<drum>("k", Whisper{});
  c.run_for(1s);
  c.via(node).unsubscribe<drum>(actor, "k");
  c.run_for(1s);
  c.drain(owner);
  c.settle();
  auto changes = c.via(node).ask<drum>("k", Look{}).get()->changes();
  CHECK(names{changes.begin(), changes.end()} == names{"+ann", "-ann"});
}

TEST_CASE("deadline: a call behind a transaction does not start after it",
          "[actor][topic]") {
  band c{kind::entity, 4};
  BeatBoth both;
  both.set_other("b");
  while (c.region.owner(both.other()) == c.region.owner("a"))
    *both.mutable_other() += '+';
  REQUIRE(c.send(Look{}, "a"));
  for (std::size_t node : {0, 1, 2})
    c.slow_disk(node, 200ms);
  auto before = last_tick;
  c.via(0).call<gong>("a", both).then(
      [](const reply<void>& done) { CHECK(done); });
  c.run_for(50ms);
  for (auto& key : {std::string{"a"}, both.other()}) // the first is held by now
    c.via(1).call<gong>(key, beat()).timeout(100ms).then([](const auto&) {});
  c.run_for(10s);
  CHECK(last_tick - before == 3);
}
