// A stop that waits for a handler keeps serving.
#include "plans.hpp"

using namespace plans;

namespace {

enum class way_to_stop { move, drain, restart };

void begin_stop(plan_cluster& c, way_to_stop way, const std::string& key) {
  using kind = troupe::node::stop_kind;
  if (way == way_to_stop::move)
    c.workers.move(key, 1);
  else
    c.request_stop(0, way == way_to_stop::drain ? kind::drain : kind::restart);
  c.run_until([&] {
    return c.workers.stage(c.workers.partition_of(key))
           == troupe::stage::pausing;
  });
  c.run_for(20ms);
}

void end_stop(plan_cluster& c, way_to_stop way) {
  if (way != way_to_stop::move)
    c.run_until([&] { return !c.running(0); });
  if (way == way_to_stop::restart)
    c.start(0);
  c.settle();
}

auto all_ways() {
  return Catch::Generators::values(
      {way_to_stop::move, way_to_stop::drain, way_to_stop::restart});
}

} // namespace

TEST_CASE("serving stop: other keys are read, and waiting requests are held",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto way = GENERATE(all_ways());
  auto key = c.key_on(0), other = c.beside(key), third = c.beside(key, "third");
  auto slow = c.send(plan(key, {.sleep = 3s, .amount = 1}));
  c.run_for(10ms);
  begin_stop(c, way, key);
  auto held = c.send(plan(other, {.sleep = 1ms, .amount = 5}));
  auto behind = c.send(plan(other, {.kind = Step::PEEK}));
  auto began = c.now();
  for (int i = 0; i < 10; ++i)
    CHECK(c.get(plan(third, {.kind = Step::PEEK, .amount = 1})));
  CHECK(c.now() - began < 200ms);
  CHECK(c.await(slow));
  CHECK_FALSE(past.has_started(held));
  end_stop(c, way);
  CHECK(c.await(behind)->total() == 5);
  CHECK(c.total(key) == 1);
  CHECK(c.total(third) == 10);
}

TEST_CASE("serving stop: a chain that has begun goes on", "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto way = GENERATE(all_ways());
  auto key = c.key_on(0);
  auto step = c.send(
      plan(key, {.sleep = 1s},
           {plan(c.key_on(1), {}, {plan(key, {.sleep = 5ms, .amount = 1})}),
            plan(c.beside(key), {.sleep = 5ms}),
            plan(c.key_on(0, "elsewhere"), {.sleep = 5ms}),
            plan("", {.kind = Step::PROCEDURE}, {plan(key, {.amount = 1})})}));
  c.run_for(10ms);
  auto began = c.now();
  begin_stop(c, way, key);
  CHECK(c.await(step).why() == "");
  end_stop(c, way);
  CHECK(c.now() - began < 5s);
  CHECK(c.total(key) == 2);
}

TEST_CASE("serving stop: it runs a held request that its handler waits for",
          "[actor][turns]") {
  plan_cluster c;
  auto key = c.key_on(0), remote = c.key_on(2);
  auto first = c.send(plan(key, {.sleep = 500ms}, {plan(remote)}));
  c.run_for(10ms);
  auto began = c.now();
  begin_stop(c, way_to_stop::move, key);
  auto second = c.send(plan(remote, {}, {plan(c.beside(key), {.sleep = 1ms})}));
  CHECK(c.await(first));
  CHECK(c.await(second));
  c.settle();
  CHECK(c.workers.owner(key) == 1);
  CHECK(c.now() - began < 2s);
}

TEST_CASE("serving stop: a move gives way, is reported, and is retried",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto key = c.key_on(0);
  auto slow = c.send(plan(key, {.sleep = 13s, .timeout = 60s, .amount = 1}));
  c.run_for(10ms);
  begin_stop(c, way_to_stop::move, key);
  auto held = c.send(plan(c.beside(key), {.sleep = 1ms, .timeout = 4s}));
  CHECK(c.await(held)); // it has run here, rather than expire
  CHECK(c.await(slow));
  CHECK(c.workers.owner(key) == 0);
  auto postponed =
      std::ranges::find(c.events(), troupe::proto::EVENT_KIND_MOVE_POSTPONED,
                        &troupe::event::kind);
  REQUIRE(postponed != c.events().end());
  CHECK(postponed->text() == "key '" + key + "'");
  c.run_until([&] { return c.workers.owner(key) == 1; }, 5s);
  CHECK(c.total(key) == 1);
}

TEST_CASE("serving stop: a rebalance ends no handler, and finishes later",
          "[actor][turns]") {
  plan_cluster c;
  std::vector<Step> all;
  for (int i = 0; i < 40; ++i)
    all.push_back(
        c.send(plan(std::to_string(i), {.sleep = 30s, .timeout = 60s})));
  auto added = c.add_node({{"work"}});
  for (auto& one : all)
    CHECK(c.await(one));
  CHECK(c.count_events(troupe::proto::EVENT_KIND_MOVE_POSTPONED) > 0);
  c.run_until([&] {
    return std::ranges::any_of(
        all, [&](auto& one) { return c.workers.owner(one.key()) == added; });
  });
}

TEST_CASE("serving stop: a drain or restart ends the handler at the deadline",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto way = GENERATE(way_to_stop::drain, way_to_stop::restart);
  auto key = c.key_on(0);
  auto slow =
      c.send(plan(key, {.sleep = 100s, .timeout = 200s, .first_amount = 1}));
  auto next = c.send(plan(key, {.timeout = 60s, .amount = 1}));
  c.run_for(10ms);
  auto began = c.now();
  begin_stop(c, way, key);
  CHECK(c.await(slow).code() == errc::moved);
  CHECK(c.now() - began >= 10s);
  CHECK(c.now() - began < 11s);
  end_stop(c, way);
  CHECK(c.await(next)->total() == 2);
  CHECK(past.frames == 0);
}

TEST_CASE("serving stop: a crash meanwhile is a crash", "[actor][turns]") {
  auto kind = GENERATE(in_memory, durable);
  plan_cluster c{kind};
  auto key = c.key_on(0);
  auto slow = c.send(plan(key, {.sleep = 5s, .first_amount = 1}));
  c.run_for(100ms);
  begin_stop(c, GENERATE(all_ways()), key);
  c.crash(0);
  CHECK(c.await(slow).code() == errc::outcome_unknown);
  auto began = c.now();
  CHECK(c.total(key) == (kind == durable ? 1 : 0));
  CHECK(c.now() - began < 5s);
  CHECK((c.count_events(troupe::proto::EVENT_KIND_STATE_LOST) > 0)
        == (kind == in_memory));
}

TEST_CASE("serving stop: a restart does not wait for calls that it has blocked",
          "[actor][turns]") {
  plan_cluster c;
  auto key = c.key_on(0);
  bool goes_on = true;
  std::function<void()> call = [&] {
    c.via(0)
        .call<courier>(
            "k", carrying<Work>(plan("", {}, {plan(key, {.sleep = 1ms})})))
        .then([&](const reply<Sum>&) {
          if (goes_on && c.running(0))
            call();
        });
  };
  for (int i = 0; i < 4; ++i)
    call();
  c.run_for(100ms);
  auto began = c.now();
  c.request_stop(0, troupe::node::stop_kind::restart);
  c.run_until([&] {
    goes_on = c.now() - began < 300ms;
    return !c.running(0);
  });
  CHECK(c.now() - began < 3s);
}

TEST_CASE("serving stop: it waits for no promise beyond its deadline",
          "[actor][turns]") {
  plan_cluster c;
  c.run_for(15s);
  auto hung =
      plan(c.key_on(0), {.kind = Step::PROMISE, .sleep = 1min, .timeout = 2s});
  hung.set_forgets(true);
  CHECK(c.get(hung).code() == errc::outcome_unknown);
  auto began = c.now();
  c.stop(0, troupe::node::stop_kind::restart);
  CHECK(c.now() - began < 4s);
}

TEST_CASE("serving stop: a restart that one handler delays fails no other key",
          "[actor][turns]") {
  plan_cluster c;
  auto key = c.key_on(0), other = c.key_on(0, "other");
  while (c.workers.partition_of(other) == c.workers.partition_of(key))
    other = c.key_on(0, other + '+');
  c.send(plan(key, {.sleep = 8s}));
  c.run_for(100ms);
  auto held = plan(other, {.sleep = 1ms, .timeout = 2s});
  c.via(3)
      .ask<sleeper>("",
                    [] {
                      Sleep m;
                      m.set_ms(1000);
                      return m;
                    }())
      .then([&](const reply<void>&) { c.send(held); });
  c.stop(0, troupe::node::stop_kind::restart);
  CHECK(c.await(held));
}
