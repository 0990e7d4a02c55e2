// The timers of partition actors.
#include "alarms.hpp"

using namespace alarms;

namespace {

Arm failing(Ring::Failure how) {
  auto out = arm("a", 1s);
  out.mutable_ring()->set_failure(how);
  out.mutable_ring()->set_sleep_ms(50);
  out.set_waits(how == Ring::ASK_FAILS);
  bells_fail = true;
  return out;
}

Disarm disarm(const std::string& name, std::uint32_t after_ms = 0) {
  Disarm out;
  out.set_name(name);
  out.set_after_ms(after_ms);
  return out;
}

struct report {
  static constexpr auto name = "report";
  static constexpr bool singleton = true;
  using api = troupe::messages<Sum(Read), void(Arm)>;
};

struct report_actor : troupe::typed_partition<report, Sums> {
  report_actor(caf::actor_config& cfg, troupe::partition_context context,
               bool uses_every)
      : typed_partition(cfg, std::move(context)) {
    on_event(
        [this](key_type, const Ring&) { ++(*state.mutable_by_key())[""]; });
    on_start([=, this](troupe::epoch) {
      if (uses_every)
        every(60s, [this] { on(Ring{}); });
      else
        set_repeating_timer("report", 60s, Ring{});
    });
  }
  void on(const Ring& m) { persist({}, m); }
  Sum on(const Read&) const { return sum(state, ""); }
  void on(const Arm& m) {
    delayed_send(this, milliseconds{m.delay_ms()}, std::string{}, Read{});
  }
};

struct odd_bell : troupe::typed_partition<bell> {
  using typed_partition::typed_partition;

  void on(key_type key, const Arm& m) {
    set_timer(m.name(), "a", std::chrono::hours::max(), Ring{});
    set_timer(key, "b", std::chrono::sys_days::max(), Ring{});
    set_timer(key, "c", std::chrono::system_clock::time_point{now()} + 1s,
              Ring{});
  }
  void on(key_type, const Disarm&) {}
  Sum on(key_type, const Read&) const { return {}; }
  void on(key_type, const Ring&) { ++rings_begun; }
};

} // namespace

TEST_CASE("timers: any span fits, but no key of another partition",
          "[actor][defaults]") {
  cluster c{1};
  auto region = c.spawn_region<odd_bell>(
      {.partitions = 64, .durability = troupe::durability::none});
  c.settle();
  rings_begun = 0;
  auto foreign = c.ask<bell>("ann", arm("bob", {})).get();
  CHECK_THAT(foreign.why(), has_text("belongs to another partition"));
  c.ask<bell>("ann", arm("ann", {})).get().value();
  c.ask<bell>("bob", arm("", {})).get().value();
  c.run_for(5s);
  CHECK(rings_begun == 2);
}

TEST_CASE("timers: a handler that a restart ends is repeated, or a dead letter",
          "[actor][defaults]") {
  bool is_durable = GENERATE(true, false);
  belfry c{is_durable};
  auto slow = arm("a", 1s);
  slow.set_waits(true);
  slow.mutable_ring()->set_sleep_ms(25'000);
  c.send(slow);
  c.run_for(2s);
  c.restart(c.bells.owner(0u).value());
  c.run_for(40s);
  CHECK(c.rung() == (is_durable ? 1 : 0));
  CHECK(std::ranges::count(c.dead_letters(), "alarms.SlowRing",
                           [](auto& one) { return one.what.type; })
        == (is_durable ? 0 : 1));
}

TEST_CASE("timers: one fires once, at its time, also after a move",
          "[actor][defaults]") {
  belfry c{GENERATE(true, false)};
  auto due = c.now() + 30s;
  c.send(arm("a", 30s));
  move_on(c, c.bells);
  c.restart(c.bells.owner(0u).value(), 2s);
  c.run_until([] { return rings_begun > 0; });
  CHECK(c.now() >= due - 2ms);
  CHECK(c.now() < due + 20ms);
  move_on(c, c.bells);
  c.run_for(60s);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: a durable one survives a crash, and so does its end",
          "[actor][defaults]") {
  belfry c{true};
  c.send(arm("a", 30s));
  c.send(arm("cancelled", 30s));
  c.send(disarm("cancelled"));
  crash_owner(c, c.bells);
  c.run_for(30s);
  CHECK(c.rung() == 1);
  crash_owner(c, c.bells);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: a name is replaced for its key alone", "[actor][defaults]") {
  belfry c{GENERATE(true, false)};
  c.send(arm("a", 1s), "ann");
  c.send(arm("a", 1s), "bob");
  c.send(arm("a", 5s), "ann");
  c.run_for(2s);
  CHECK(c.rung("ann") == 0);
  CHECK(c.rung("bob") == 1);
  c.run_for(4s);
  CHECK(c.rung("ann") == 1);
}

TEST_CASE("timers: one that waits for its key's turn can still be cancelled",
          "[actor][defaults]") {
  belfry c{GENERATE(true, false)};
  c.send(arm("a", 1s), "ann");
  c.send(arm("a", 1s), "bob");
  c.send(disarm("a", 3000), "ann");
  CHECK(c.rung("bob") == 1);
  c.run_for(2s);
  CHECK(c.rung("ann") == 0);
}

TEST_CASE("timers: missed periods fire once, and the phase stays",
          "[actor][defaults]") {
  belfry c{GENERATE(true, false)};
  auto repeating = arm("a", 10s);
  repeating.set_repeats(true);
  auto began = c.now();
  c.send(repeating);
  c.restart(c.bells.owner(0u).value(), 23s);
  c.settle();
  REQUIRE(c.now() - began < 29s);
  CHECK(c.rung() == 1);
  c.run_until([] { return rings_begun == 2; });
  CHECK(std::chrono::abs(c.now() - began - 30s) < 20ms);
}

TEST_CASE("timers: they follow the cluster time", "[actor][defaults]") {
  belfry c{true};
  c.send(arm("a", 24h));
  c.advance_clock(24h);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: a durable one whose handler fails is repeated, with pauses",
          "[actor][defaults]") {
  belfry c{true};
  c.send(failing(
      GENERATE(Ring::THROW, Ring::THROW_AFTER_PERSIST, Ring::ASK_FAILS)));
  c.run_for(20s);
  CHECK(rings_begun <= 5);
  CHECK(c.rung() == 0);
  bells_fail = false;
  c.run_for(40s);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: the pauses also hold if an exception restarts the actor",
          "[actor][defaults]") {
  cluster c{3};
  c.spawn_region<bell_actor>({.partitions = 1,
                              .on_exception = troupe::exception_policy::restart,
                              .durability = durable.durability});
  c.settle();
  rings_begun = 0;
  c.ask<bell>("k", failing(Ring::THROW)).get().value();
  c.run_for(60s);
  CHECK(rings_begun >= 3);
  CHECK(rings_begun <= 6);
}

TEST_CASE("timers: a rejection is final, and so is a failure in memory",
          "[actor][defaults]") {
  bool is_durable = GENERATE(true, false);
  belfry c{is_durable};
  c.send(failing(is_durable ? Ring::REJECT : Ring::THROW));
  c.run_for(20s);
  CHECK(rings_begun == 1);
  CHECK(c.dead_letters().size() == (is_durable ? 1 : 0));
}

TEST_CASE("timers: a crash before the handler's first event repeats it",
          "[actor][defaults]") {
  belfry c{true};
  auto slow = arm("a", 1s);
  slow.set_waits(true);
  slow.mutable_ring()->set_sleep_ms(3000);
  c.send(slow);
  c.run_for(2s);
  crash_owner(c, c.bells);
  c.run_for(10s);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: an exception after set_timer keeps the timer and the actor",
          "[actor][defaults]") {
  belfry c{true};
  auto epoch = c.bells.epoch(0);
  auto throwing = arm("a", 20s);
  throwing.set_throws(true);
  CHECK(c.via(3).ask<bell>("k", throwing).get().code() == errc::handler_failed);
  CHECK(c.bells.epoch(0) == epoch);
  crash_owner(c, c.bells);
  c.run_for(20s);
  CHECK(c.rung() == 1);
}

TEST_CASE("timers: many handlers that wait take turns", "[actor][defaults]") {
  belfry c{false};
  auto slow = arm("a", 2s);
  slow.set_waits(true);
  slow.mutable_ring()->set_sleep_ms(1000);
  for (int n = 0; n < 1100; ++n)
    c.via(3).tell<bell>("k" + std::to_string(n), slow);
  c.send(arm("a", 2500ms), "other");
  c.run_for(2700ms);
  CHECK(rings_begun == 1);
  c.run_for(800ms);
  CHECK(rings_begun == 1 + 1024);
  c.run_for(1s);
  CHECK(c.rung("k") == 1100);
}

TEST_CASE("timers: a periodic job keeps its phase through deployments",
          "[actor][defaults]") {
  bool is_durable = GENERATE(true, false);
  cluster c{3};
  auto region = c.spawn_region<report_actor>(is_durable ? durable : in_memory,
                                             GENERATE(true, false));
  c.settle();
  auto began = c.now();
  for (int round = 1; round <= 6; ++round) {
    if (is_durable && round % 2 == 0)
      crash_owner(c, region);
    else
      c.restart(region.owner(0u).value(), 1s);
    c.run_for(began + round * 51s - c.now());
  }
  CHECK(c.ask<report>(Read{}).get()->value() == 5);
}

TEST_CASE("timers: a delayed message that a move ends is a dead letter",
          "[actor][defaults]") {
  cluster c{3};
  auto region = c.spawn_region<report_actor>(in_memory, true);
  c.settle();
  c.ask<report>(arm("", 1s)).get().value();
  c.ask<report>(arm("", 30s)).get().value();
  c.run_for(2s);
  move_on(c, region);
  REQUIRE(c.dead_letters().size() == 1);
  CHECK(c.dead_letters()[0].what.type == "alarms.Read");
  CHECK(c.dead_letters()[0].what.why == errc::moved);
}
