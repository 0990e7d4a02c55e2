#include "fixture.hpp"

namespace probe {

static Step timer_step(std::uint64_t id, std::chrono::milliseconds delay,
                       bool repeat = false) {
  auto request = step(id);
  request.set_timer_ms(delay.count());
  request.set_repeat(repeat);
  return request;
}

TEST_CASE("entity timers: they survive moves and crashes, and fire once",
          "[actor][entity]") {
  probed_cluster c;
  REQUIRE(c.ask("a", timer_step(1, 1h)));
  REQUIRE(c.ask("a", timer_step(1, std::chrono::days{365})));
  c.drain(*c.probes.owner("a"));
  c.settle();
  c.crash_all();
  c.advance_clock(std::chrono::days{364});
  CHECK(c.read("a").rings().empty());
  c.advance_clock(std::chrono::days{1});
  c.crash_all();
  CHECK(ids_in(c.read("a").rings()) == ids{1});
}

TEST_CASE("entity timers: a repeating timer skips missed periods, and ends",
          "[actor][entity]") {
  probed_cluster c;
  REQUIRE(c.ask("a", timer_step(1, 10s, true)));
  c.run_for(31s);
  CHECK(c.read("a").rings_size() == 3);
  c.advance_clock(1h);
  CHECK(c.read("a").rings_size() == 4);
  auto last = step(2);
  last.set_erase(GENERATE(false, true));
  last.set_cancel(last.erase() ? 0 : 1);
  REQUIRE(c.ask("a", last));
  c.advance_clock(1h);
  CHECK(c.read("a").rings_size() == (last.erase() ? 0 : 4));
  CHECK(c.inspect<recorder>("a").stored() == !last.erase());
}

TEST_CASE("entity inbox: failed messages wait in order, and calls go on",
          "[actor][entity]") {
  probed_cluster c;
  {
    broken_handlers broken;
    REQUIRE(c.ask("a", step(1, {"b"})));
    REQUIRE(c.ask("b", timer_step(7, 100ms, true)));
    c.crash_all();
    c.run_for(1500ms); // well between two retries
  }
  REQUIRE(c.ask("a", step(2, {"b"})));
  c.run_for(50ms);
  auto details = c.inspect<recorder>("b");
  CHECK(details.parked_count() == 3); // the timer is parked once
  CHECK(details.error() == "a broken handler");
  auto cancel = step(8);
  cancel.set_cancel(7);
  REQUIRE(c.ask("b", cancel));
  c.run_for(10s);
  CHECK(ids_in(c.read("b").notes()) == ids{1, 2});
  CHECK(c.read("b").rings().empty());
}

TEST_CASE("entity effects: they run after the commit, with backoff and one id",
          "[actor][entity]") {
  std::vector<std::chrono::nanoseconds> times;
  std::set<std::string> seen;
  bool is_down = true;
  probed_cluster c;
  c.provide<do_work>([&](const troupe::attempt& attempt, const Work&) {
    times.push_back(c.now());
    seen.insert(attempt.key + ' ' + attempt.id);
    if (is_down)
      throw std::runtime_error{"down"};
    return Result{};
  });
  auto request = step(1);
  request.set_work(true);
  auto owner = *c.probes.owner("a");
  c.slow_disk(owner, 100ms);
  c.tell<recorder>("a", request);
  c.run_for(90ms);
  CHECK(times.empty());
  c.run_for(2500ms);
  REQUIRE(times.size() == 5);
  CHECK(times[4] - times[3] >= 800ms);
  CHECK(seen.contains("a " + c.inspect<recorder>("a").effects(0).name()));
  c.crash(owner);
  is_down = false;
  c.settle();
  c.run_for(1s);
  CHECK(seen.size() == 1);
  CHECK(c.read("a").results_size() == 1);
}

} // namespace probe
