// A key's next message starts when its handler has ended.
#include "plans.hpp"

using namespace plans;

TEST_CASE("turns: deposits that await a check lose no update",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto key = c.key_on(0);
  std::vector<Step> deposits;
  for (std::size_t i = 0; i < 20; ++i)
    deposits.push_back(c.send(plan(key, {.sleep = 5ms, .amount = 1}), i % 4));
  for (auto& one : deposits)
    CHECK(c.await(one));
  CHECK(c.total(key) == 20);
}

TEST_CASE("turns: a read waits behind its key's handler, and no other does",
          "[actor][turns]") {
  plan_cluster c;
  auto key = c.key_on(0);
  auto began = c.now();
  c.send(plan(key, {.sleep = 1s, .amount = 7}));
  auto read = c.send(plan(key, {.kind = Step::PEEK}));
  CHECK(c.get(plan(c.beside(key), {.sleep = 10ms, .amount = 1}))->total() == 1);
  CHECK(c.now() - began < 100ms);
  CHECK(c.await(read)->total() == 7);
}

TEST_CASE("turns: a call back along the chain runs at once", "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto via = GENERATE(Step::WORK, Step::POLL, Step::PROMISE, Step::PROCEDURE);
  auto key = c.key_on(0), other = c.key_on(GENERATE(0, 1), "j");
  auto back = plan(key, {.sleep = 1ms, .amount = 3});
  auto began = c.now();
  CHECK(c.get(plan(key, {}, {plan(other, {.kind = via}, {back})}))->total()
        == 3);
  CHECK(c.now() - began < 100ms);
}

TEST_CASE("turns: calls back to one key take turns among themselves",
          "[actor][turns]") {
  plan_cluster c;
  std::vector<Step> all;
  for (int i = 0; i < 10; ++i)
    all.push_back(plan("k", {.sleep = 5ms, .amount = 1}));
  CHECK(c.get(plan("k", {.at_once = true}, all))->total() == 10);
}

TEST_CASE("turns: a chain that never ends is cut", "[actor][turns]") {
  struct endless : worker_actor {
    using worker_actor::on;
    using worker_actor::worker_actor;
    task<Sum> on(const std::string& key, const Work& m) {
      ++past.frames;
      co_return co_await ask<worker>(key == "a" ? "b" : "a", m);
    }
  };
  troupe::testing::cluster c{3};
  past = {};
  past.cluster = &c;
  c.spawn_region<endless>(
      {.partitions = 6, .durability = troupe::durability::none});
  c.settle();
  CHECK_THAT(c.ask<worker>("a", Work{}).get().why(), has_text("hop_limit"));
  CHECK(past.frames == 65);
}

TEST_CASE("turns: of keys that await each other, one ask fails and names them",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  std::size_t count = GENERATE(2, 3, 7);
  auto key = [&](std::size_t i) {
    return c.key_on(i % count % 3, "key" + std::to_string(i % count));
  };
  std::vector<Step> all;
  auto began = c.now();
  for (std::size_t i = 0; i < count; ++i)
    all.push_back(c.send(plan(key(i), {.sleep = 20ms}, {plan(key(i + 1))})));
  std::size_t failed = 0;
  for (auto& one : all) {
    if (c.await(one))
      continue;
    ++failed;
    CHECK(past.code_of(one) == errc::outcome_unknown);
    CHECK(past.code_of(one.asks(0)) == errc::deadlock);
    CHECK_FALSE(past.has_started(one.asks(0)));
    for (std::size_t i = 0; i < count; ++i)
      CHECK_THAT(c.await(one).why(), has_text("'" + key(i) + "'"));
  }
  CHECK(failed == 1);
  CHECK(c.now() - began < 1s);
}

TEST_CASE("turns: a long wait without a cycle is no deadlock",
          "[actor][turns]") {
  plan_cluster c;
  c.send(plan("c", {.sleep = 8s}));
  auto second = c.send(plan("b", {.sleep = 5ms}, {plan("c")}));
  auto first = c.send(plan("a", {.sleep = 9ms}, {plan("b")}));
  CHECK(c.await(first));
  CHECK(c.await(second));
}

TEST_CASE("turns: a handler that interleaves or returns a promise holds none",
          "[actor][turns]") {
  plan_cluster c;
  auto kind = GENERATE(Step::POLL, Step::PROMISE);
  auto began = c.now();
  auto waiting = c.send(plan("k", {.kind = kind, .sleep = 2s}));
  CHECK(c.get(plan("k", {.amount = 4})));
  CHECK(c.now() - began < 100ms);
  CHECK(c.await(waiting)->total() == 4);
}

TEST_CASE("turns: a handler that interleaves waits for none",
          "[actor][turns]") {
  plan_cluster c;
  auto slow = c.send(plan("k", {.sleep = 2s}));
  CHECK(c.get(plan("k", {.kind = Step::POLL})));
  CHECK_FALSE(past.replies.contains(slow.id()));
  CHECK(c.await(slow));
}

TEST_CASE("turns: an actor's message to itself takes its turn too",
          "[actor][turns]") {
  struct reminding : worker_actor {
    using worker_actor::on;
    using worker_actor::worker_actor;
    reply<Sum> on(const std::string& key, const Peek& m) {
      for (auto& next : m.step().asks())
        delayed_send(this, 1ms, key, carrying<Work>(next));
      return worker_actor::on(key, m);
    }
  };
  troupe::testing::cluster c{1};
  past = {};
  past.cluster = &c;
  c.spawn_region<reminding>(
      {.partitions = 1, .durability = troupe::durability::none});
  c.spawn_region<sleeper_actor>({.partitions = 1});
  c.settle();
  auto deposit = [] { return plan("k", {.sleep = 5ms, .amount = 1}); };
  REQUIRE(ask_for(c, plan("k", {.kind = Step::PEEK}, {deposit(), deposit()}))
              .get());
  c.run_for(1s);
  CHECK(ask_for(c, plan("k", {.kind = Step::PEEK})).get()->total() == 2);
}

// -- limits -------------------------------------------------------------------

TEST_CASE("turns: a key that hangs fills its limit, and leaves room for others",
          "[actor][turns]") {
  troupe::testing::cluster_options how;
  how.settings.mailbox_messages_max = how.settings.stream_messages_max = 640;
  plan_cluster c{in_memory, how};
  std::size_t node = GENERATE(0, 1);
  auto kind = GENERATE(Step::WORK, Step::POLL);
  auto key = c.key_on(0);
  int accepted = 0;
  for (int i = 0; i < 2000; ++i) {
    auto step = plan(key, {.kind = kind, .sleep = 20s});
    auto code = kind == Step::WORK
                    ? c.via(node).tell<worker>(key, carrying<Work>(step))
                    : c.via(node).tell<worker>(key, carrying<Poll>(step));
    accepted += code == errc::none;
    c.run_for(200us);
  }
  CHECK(accepted >= 600);
  CHECK(accepted <= 640 + 64);
  CHECK(c.get(plan(key), node).code() == errc::overloaded);
  CHECK(c.get(plan(c.beside(key), {.sleep = 1ms}), node));
  CHECK(c.get(plan(c.beside(key), {.kind = Step::PEEK}), node));
}

TEST_CASE("turns: a handler's many open asks all end", "[actor][turns]") {
  plan_cluster c;
  std::vector<Step> all;
  for (int i = 0; i < 3000; ++i)
    all.push_back(plan(std::to_string(i % 50), {Step::PEEK, {}, {}, 1}));
  CHECK(c.get(plan("k", {.at_once = true}, all)));
  CHECK(c.total("7") == 60);
}

TEST_CASE("turns: a handler does not resume while its callback has the turn",
          "[actor][turns]") {
  plan_cluster c;
  auto callback = plan("a", {.sleep = 1s, .timeout = 5s});
  auto impatient = plan("b", {.timeout = 100ms}, {callback});
  auto outer = c.send(plan("a", {.at_once = true}, {impatient}));
  c.run_for(900ms);
  REQUIRE(past.has_started(callback));
  CHECK_FALSE(past.replies.contains(impatient.id()));
  CHECK(c.await(outer));
}

TEST_CASE("turns: a key whose queue is full still takes its callbacks",
          "[actor][turns]") {
  troupe::testing::cluster_options how;
  how.settings.mailbox_messages_max = how.settings.stream_messages_max = 640;
  plan_cluster c{in_memory, how};
  std::size_t node = GENERATE(0, 1);
  auto key = c.key_on(0);
  auto other = plan(c.key_on(node, "other"), {}, {plan(key)});
  auto outer = c.send(plan(key, {.sleep = 2s}, {other}), node);
  for (int i = 0; i < 2000; ++i) {
    c.via(node).tell<worker>(key, carrying<Peek>(plan(key, {Step::PEEK})));
    c.run_for(200us);
  }
  REQUIRE(c.get(plan(key), node).code() == errc::overloaded);
  CHECK(c.await(outer));
}

TEST_CASE("turns: small waiting handlers do not count as the messages that "
          "pass them",
          "[actor][turns]") {
  troupe::testing::cluster_options how;
  how.settings.stream_bytes_max = 1u << 20;
  plan_cluster c{in_memory, how};
  auto key = c.key_on(0);
  for (int i = 0; i < 100; ++i)
    c.send(plan(key, {.kind = Step::POLL, .sleep = 20s}));
  for (int i = 0; i < 200; ++i) {
    auto large = plan(key, {.kind = Step::PEEK});
    large.mutable_awaited_by()->Resize(32'000, 0);
    REQUIRE(c.get(large));
    c.run_for(20ms);
  }
}
