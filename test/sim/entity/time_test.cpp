// The cluster time itself jumps, as it does with one node.
#include <test/sim/seeds.hpp>

#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;

static void start_repeating(world& w, const std::string& key,
                            std::chrono::milliseconds period) {
  auto request = step(1);
  request.set_timer_ms(period.count());
  request.set_repeat(true);
  REQUIRE(w.call<recorder>(key, request).get());
}

static void jump(world& w, std::chrono::milliseconds by) {
  w.shift_wall_clock(by);
  for (int i = 0; i < 30; ++i)
    w.run_for(1ms);
}

TEST_CASE("time: a late copy of a call does not run, whatever the time is "
          "[INV-ENTITY-7]",
          "[sim][entity]") {
  world w{1};
  auto set_back = GENERATE(0h, 3h, 100h);
  // A copy that looks new again is recognized only by its idle cursor.
  if (set_back != 3h) {
    w.idle_cursors = 0;
    w.restart(0);
  }
  auto key = key_in(0);
  w.call<recorder>(key, step(1)).then([](auto) {});
  w.send_batches();
  w.delay_any();
  w.run_for(1s);
  REQUIRE(w.record_of(key).steps_size() == 1);
  if (GENERATE(false, true))
    w.stall(3h);
  else
    w.shift_wall_clock(3h);
  w.run_for(1s);
  jump(w, -set_back);
  w.restart(0);
  w.deliver_late();
  CHECK(w.record_of(key).steps_size() == 1);
}

TEST_CASE("time: idle cursors are bounded, and new callers work after the time "
          "has gone back",
          "[sim][entity]") {
  world w{1};
  auto key = key_in(0);
  w.shift_wall_clock(48h);
  for (unsigned i = 0; i < troupe::entities::idle_cursors_max + 10; ++i) {
    w.restart_node(0);
    REQUIRE(w.call<recorder>(key, step(1)).get());
  }
  w.calling_node = 1;
  for (int i = 0; i < 5; ++i) { // no owner lasts for a cursor's lifetime
    w.restart(0);
    w.run_for(30min);
    REQUIRE(w.call<recorder>(key, step(1)).get());
  }
  std::size_t cursors = 0;
  troupe::entities::each_write(
      w.host_of(key).data().snapshot(), [&](auto in, auto, auto) {
        cursors += in == troupe::entities::table::clients;
      });
  CHECK(cursors == troupe::entities::idle_cursors_max + 1);
  jump(w, -48h);
  w.restart_node(1);
  auto once = [&] {
    return w.call<recorder>(key, step(2)).idempotency_key("new").get().value();
  };
  auto first = once().steps();
  CHECK(once().steps() == first);
}

TEST_CASE("time: a repeating timer is at most one period away [INV-ENTITY-12]",
          "[sim][entity]") {
  for (auto seed : troupe::test::seeds_of(400)) {
    INFO(troupe::test::replay_of(seed));
    world w{seed};
    for (unsigned i = 0; i < ledger::keys; ++i)
      start_repeating(w, ledger::key_of(i), 1s * (1 << 3 * i));
    for (int round = 0; round < 10; ++round) {
      CAPTURE(round);
      w.shift_wall_clock(1h * (static_cast<int>(w.random.below(100)) - 50));
      w.begin_split();
      w.pass_time(1ms);
      w.restart(w.random.below(w.partitions())); // it may lose that step
      jump(w, 0h);
      while (w.growth().is_splitting())
        jump(w, 0h);
      for (unsigned i = 0; i < ledger::keys; ++i) {
        auto key = ledger::key_of(i);
        REQUIRE(w.host_of(key).data().timers().of(key).at("1")
                <= w.now().wall + 1s * (1 << 3 * i));
      }
    }
  }
}

TEST_CASE("time: a schedule of many pages is rewound", "[sim][entity]") {
  world w{1};
  constexpr unsigned count = 1000;
  for (unsigned i = 0; i < count; ++i)
    start_repeating(w, ledger::key_of(i), 1h);
  jump(w, -48h);
  for (unsigned i = 0; i < count; ++i) {
    auto key = ledger::key_of(i);
    REQUIRE(w.host_of(key).data().timers().of(key).at("1")
            <= w.now().wall + 1h);
  }
}

TEST_CASE("time: a short stay in the past fires no repeating timer early",
          "[sim][entity]") {
  world w{1};
  start_repeating(w, "k", 24h);
  jump(w, -1000h);
  jump(w, 1000h);
  jump(w, 23h);
  CHECK(w.record_of("k").rings_size() == 0);
  jump(w, 1h);
  CHECK(w.record_of("k").rings_size() == 1);
}

} // namespace probe
