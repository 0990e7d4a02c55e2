// Requests carry their deadlines, and overload costs only the excess.
#include "plans.hpp"

using namespace plans;

TEST_CASE(
    "deadline: an ask behind a handler that hangs expires, and never runs",
    "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto key = c.key_on(0);
  c.send(plan(key, {.sleep = 3s}));
  c.run_for(10ms);
  auto late = plan(key, {.timeout = 500ms, .amount = 1});
  CHECK(c.get(late, GENERATE(0, 1)).code() == errc::expired);
  c.run_for(10s);
  CHECK_FALSE(past.has_started(late));
}

TEST_CASE("deadline: the time on a cut link or in a stopped process counts",
          "[actor][turns]") {
  plan_cluster c;
  c.run_for(3s);
  auto key = c.key_on(0);
  bool is_cut = GENERATE(false, true);
  is_cut ? c.cut(0, 1) : c.pause(0);
  auto late = c.send(plan(key, {.timeout = 200ms}), 1);
  auto timely = c.send(plan(key, {.timeout = 5s}), 1);
  c.run_for(400ms);
  is_cut ? c.heal() : c.resume(0);
  CHECK(c.await(timely));
  CHECK_FALSE(c.await(late));
  CHECK_FALSE(past.has_started(late));
}

TEST_CASE("deadline: an ask that a router holds fails with expired",
          "[actor][turns]") {
  plan_cluster c;
  auto key = c.key_on(0);
  c.stop(0, troupe::node::stop_kind::restart);
  auto late = plan(key, {.timeout = 300ms});
  CHECK(c.get(late).code() == errc::expired);
  c.start(0);
  c.settle();
  CHECK_FALSE(past.has_started(late));
}

TEST_CASE("deadline: a handler reads it, and its asks inherit it",
          "[actor][turns]") {
  plan_cluster c;
  auto inherits = plan("b", {.kind = Step::PEEK});
  auto has_own = plan("c", {.kind = Step::PEEK, .timeout = 60s});
  auto in_procedure = plan("d", {.kind = Step::PEEK});
  auto procedure = plan("", {.kind = Step::PROCEDURE}, {in_procedure});
  auto outer =
      plan("a", {.sleep = 1s, .timeout = 5s}, {inherits, has_own, procedure});
  REQUIRE(c.get(outer));
  auto left = [](const Step& step) {
    return *past.starts.at(step.id()).front().time_left;
  };
  CHECK(left(outer) > 4900ms);
  CHECK(left(outer) <= 5s);
  for (auto& step : {inherits, procedure, in_procedure}) {
    CHECK(left(step) > 3900ms);
    CHECK(left(step) <= 4s);
  }
  CHECK(left(has_own) > 59s);
}

TEST_CASE("deadline: a tell and a request of CAF's own have none",
          "[actor][turns]") {
  plan_cluster c;
  auto told = plan("k"), requested = plan("k");
  c.tell<worker>("k", carrying<Work>(told));
  c.workers.request(0, "k", carrying<Work>(requested)).wait();
  c.settle();
  CHECK_FALSE(past.starts.at(told.id()).front().time_left);
  CHECK_FALSE(past.starts.at(requested.id()).front().time_left);
}

TEST_CASE("deadline: a handler that passes expired on gives outcome_unknown",
          "[actor][turns]") {
  plan_cluster c;
  c.send(plan("b", {.sleep = 3s}));
  c.run_for(10ms);
  auto inner = plan("b");
  auto result = c.get(plan("a", {.timeout = 1s}, {inner}));
  CHECK(past.code_of(inner) == errc::expired);
  CHECK(result.code() == errc::outcome_unknown);
  CHECK_THAT(result.why(), has_text("expired"));
}

TEST_CASE("deadline: an entity's call never starts after it",
          "[actor][turns]") {
  plan_cluster c;
  c.run_for(3s);
  auto call = [&](const Step& step, milliseconds timeout) {
    return c.via(3).call<courier>("k", carrying<Peek>(step)).timeout(timeout);
  };
  auto first = plan("k", {.amount = 1}), late = plan("k", {.amount = 1});
  REQUIRE(call(first, 2s).get());
  CHECK(*past.starts.at(first.id()).front().time_left > 1900ms);
  for (std::size_t node : {0, 1, 2})
    c.cut(3, node);
  CHECK_FALSE(call(late, 200ms).get());
  c.run_for(100ms);
  c.heal();
  CHECK(call(plan("k"), 20s).get()->total() == 1);
}

TEST_CASE("overload: what runs is answered in time, and the rest is refused",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  int factor = GENERATE(3, 5);
  auto key = c.key_on(0);
  std::vector<Step> all;
  for (int i = 0; i < 100 * factor; ++i) { // for 5 s; 20 per second fit
    all.push_back(c.send(plan(key, {.sleep = 50ms, .timeout = 1s}), i % 4));
    c.run_for(50'000us / factor);
  }
  auto ended = c.now();
  int answered = 0;
  for (auto& one : all) {
    answered += c.await(one) ? 1 : 0;
    CHECK(past.code_of(one)
          == (past.has_started(one) ? errc::none : errc::overloaded));
  }
  CHECK(answered >= 100);
  CHECK(c.now() - ended <= 1s);
}

TEST_CASE("overload: a burst that fits its deadline is not refused",
          "[actor][turns]") {
  plan_cluster c;
  std::vector<Step> all;
  for (int i = 0; i < 80; ++i)
    all.push_back(c.send(plan("k", {.sleep = 50ms, .timeout = 5s})));
  for (auto& one : all)
    CHECK(c.await(one));
}
