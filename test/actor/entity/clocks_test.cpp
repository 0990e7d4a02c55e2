#include <test/sim/seeds.hpp>

#include "fixture.hpp"

namespace probe {

/// Every node that may run partitions is this far ahead of the true time.
static bool is_time_off_by(probed_cluster& c, std::chrono::milliseconds error) {
  for (std::size_t node = 0; node < c.size(); ++node) {
    if (!c.running(node))
      continue;
    auto& plane = machine_of(c, node).running->plane();
    troupe::wall_time seen{
        std::chrono::milliseconds(plane.clock().time_ms(plane.now()))};
    if (plane.clock().lease_end() > plane.now()
        && abs(seen - c.wall_clock() - error) > troupe::clock_tolerance)
      return false;
  }
  return true;
}

static void run_on_time(probed_cluster& c, std::chrono::milliseconds span) {
  c.run_until([&, end = c.now() + span] {
    if (!is_time_off_by(c, 0ms))
      FAIL("one clock has moved the cluster time");
    return c.now() >= end;
  });
}

TEST_CASE("clocks: one wrong clock changes nothing [INV-TIME-1] [INV-TIME-2]",
          "[actor][entity]") {
  for (auto seed : troupe::test::seeds_of(120, 20)) {
    INFO(troupe::test::replay_of(seed));
    troupe::raft::random_engine random{seed};
    probed_cluster c{{3}, {.seed = seed}};
    c.advance_clock(100h); // the cluster is older than any error
    auto request = step(1);
    request.set_timer_ms(3'600'000);
    auto call_all = [&] {
      for (unsigned i = 0; i < ledger::keys; ++i)
        REQUIRE(c.call<recorder>(ledger::key_of(i), request)
                    .idempotency_key("once")
                    .get()
                    .value()
                    .steps()
                == 1);
    };
    call_all();
    auto wrong = random.below(c.size());
    for (int round = 0; round < 4; ++round) {
      set_clock_error(c, wrong, random.below(2) == 0 ? 49h : -49h);
      run_on_time(c, 1ms * random.below(500));
      auto node = random.below(c.size());
      auto fault = random.below(4);
      if (fault == 0)
        c.isolate(node);
      else if (fault == 1)
        c.pause(node);
      else
        c.crash(node);
      for (std::size_t other = 0; fault == 3 && other < c.size(); ++other)
        if (other != node) { // a cold start with two clocks
          c.crash(other);
          c.start(other);
        }
      run_on_time(c, 1ms * random.below(4000));
      fault == 0 ? c.heal() : fault == 1 ? c.resume(node) : c.start(node);
      run_on_time(c, 2s);
      c.settle();
    }
    call_all();
    for (unsigned i = 0; i < ledger::keys; ++i)
      REQUIRE(c.read(ledger::key_of(i)).rings().empty());
  }
}

TEST_CASE("clocks: the time follows a majority within a second",
          "[actor][entity]") {
  probed_cluster c;
  auto right = GENERATE(0u, 1u, 2u, 3u); // 3: none
  auto request = step(1);
  request.set_timer_ms(1000);
  request.set_repeat(true);
  REQUIRE(c.ask("k", request));
  for (auto error : {49h, 0h, -49h, 0h}) {
    for (std::size_t node = 0; node < c.size(); ++node)
      set_clock_error(c, node, node == right ? 0h : error);
    c.run_for(1s);
    CHECK(is_time_off_by(c, error));
    auto before = c.read("k").rings_size();
    c.run_for(2100ms);
    CHECK(c.read("k").rings_size() >= before + 2);
  }
}

TEST_CASE("clocks: a procedure can be retried across a jump of all clocks",
          "[actor][entity]") {
  probed_cluster c;
  Spread request;
  request.add_keys("k");
  auto run = [&] {
    REQUIRE(c.call<recorder>("p", request).idempotency_key("once").get());
  };
  run();
  c.advance_clock(49h);
  c.crash_all(); // the new owners look for expired replies
  c.run_for(2s);
  c.advance_clock(GENERATE(0h, -49h));
  run();
  CHECK(c.read("k").steps_size() == 1);
}

} // namespace probe
