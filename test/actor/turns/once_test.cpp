// `once` for handlers that wait, and for regions in memory.
#include "plans.hpp"

using namespace plans;

namespace {

Step payment(const std::string& key, const std::string& id,
             Step::Kind kind = Step::WORK) {
  return plan(key, {.kind = kind, .sleep = 50ms, .amount = 1, .once_id = id});
}

auto all_kinds() {
  return Catch::Generators::values(
      {Step::WORK, Step::PEEK, Step::POLL, Step::PROMISE});
}

} // namespace

TEST_CASE("once: a duplicate waits for the first reply", "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto kind = GENERATE(all_kinds());
  std::vector<Step> copies;
  for (std::size_t node = 0; node < 4; ++node)
    copies.push_back(c.send(payment("k", "p1", kind), node));
  for (auto& one : copies)
    CHECK(c.await(one)->total() == 1);
  CHECK(c.get(payment("k", "p2", kind))->total() == 2);
  CHECK(c.get(payment("k", "p1", kind))->total() == 1);
  CHECK(c.get(payment("j", "p1", kind))->total() == 1);
  CHECK(past.starts.size() == 3);
}

TEST_CASE("once: one-way duplicates of a waiting handler are dropped",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  for (auto pause : {0ms, 10ms, 100ms}) {
    c.run_for(pause);
    c.tell<worker>("k", carrying<Poll>(payment("k", "p", Step::POLL)));
  }
  c.run_for(1s);
  CHECK(past.starts.size() == 1);
  CHECK(c.total("k") == 1);
}

TEST_CASE("once: an ID stays for its period, through moves and restarts",
          "[actor][turns]") {
  troupe::testing::cluster_options how;
  how.saves_at_once = GENERATE(false, true);
  auto durability = GENERATE(in_memory, durable);
  plan_cluster c{durability, how, 20s};
  auto kind = GENERATE(Step::WORK, Step::PROMISE);
  auto key = c.key_on(0);
  REQUIRE(c.get(payment(key, "p", kind)));
  auto paid = c.now();
  c.restart(0);
  c.settle();
  c.run_for(5s);
  c.workers.move(key, 1);
  c.settle();
  if (durability == durable)
    c.crash(*c.workers.owner(key));
  c.run_for(paid + 19s - c.now());
  CHECK(c.get(payment(key, "p", kind))->total() == 1);
  c.run_for(5s);
  CHECK(c.get(payment(key, "p", kind))->total() == 2);
}

TEST_CASE("once: the ID commits with the handler's first events",
          "[actor][turns]") {
  plan_cluster c{durable};
  auto key = c.key_on(0);
  bool has_events = GENERATE(false, true);
  auto pay = [&] {
    return plan(key, {.sleep = 1s,
                      .amount = 1,
                      .first_amount = has_events ? 10 : 0,
                      .once_id = "p"});
  };
  auto first = c.send(pay());
  c.run_for(500ms);
  c.crash(0);
  CHECK(c.await(first).code() == errc::outcome_unknown);
  CHECK(c.get(pay()).code()
        == (has_events ? errc::outcome_unknown : errc::none));
  CHECK(c.total(key) == (has_events ? 10 : 1));
}

TEST_CASE("once: a handler that a drain has ended does not start again",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto key = c.key_on(0);
  auto pay = [&] {
    return plan(key, {.sleep = 25s, .first_amount = 1, .once_id = "p"});
  };
  auto first = c.send(pay());
  c.run_for(100ms);
  c.stop(0);
  CHECK(c.await(first).code() == errc::moved);
  CHECK(c.get(pay()).code() == errc::outcome_unknown);
  CHECK(c.total(key) == 1);
}

TEST_CASE("once: a failure that has changed nothing may be tried again",
          "[actor][turns]") {
  plan_cluster c{durable};
  auto refused =
      plan("k", {.kind = Step::PEEK, .once_id = "p", .rejects = true});
  CHECK(c.get(refused).code() == errc::rejected);
  CHECK(c.get(payment("k", "p", Step::PEEK))->total() == 1);
  // This one may have asked others to act.
  auto late = plan("k", {.sleep = 1ms, .once_id = "q", .rejects = true});
  CHECK(c.get(late).code() == errc::rejected);
  CHECK(c.get(payment("k", "q")).code() == errc::rejected);
}

TEST_CASE("once: a key that fills the memory is refused, and no ID is lost",
          "[actor][turns]") {
  troupe::testing::cluster_options how;
  how.settings.once_memory = 16u << 10;
  plan_cluster c{GENERATE(in_memory, durable), how, 10s};
  auto pay = [&](const std::string& key, int id) {
    return c.get(payment(key, std::to_string(id), Step::PEEK));
  };
  auto quiet = c.beside("hot");
  REQUIRE(pay(quiet, 0));
  int count = 0;
  while (pay("hot", count))
    REQUIRE(++count < 1000);
  CHECK(count > 100);
  CHECK(pay("hot", count).code() == errc::overloaded);
  CHECK(c.total("hot") == count);
  CHECK(pay("hot", 0)->total() == 1);
  CHECK(pay(quiet, 0)->total() == 1);
  CHECK(pay(quiet, 1)->total() == 2);
  c.run_for(13s);
  CHECK(pay("hot", count));
}

TEST_CASE("once: an awaited error is final only if the state may have changed",
          "[actor][turns]") {
  auto kind = GENERATE(in_memory, durable);
  std::int64_t debit = GENERATE(0, 1);
  plan_cluster c{kind};
  auto check = plan("bank", {.sleep = 1s, .timeout = 100ms});
  auto first = plan("k", {.first_amount = debit, .once_id = "p"}, {check});
  CHECK(c.get(first).code() == errc::outcome_unknown);
  auto again = c.get(payment("k", "p"));
  if (kind == durable && debit == 0)
    CHECK(again);
  else
    CHECK_THAT(again.why(), has_text("a retry does not change"));
}

TEST_CASE("once: a stream's message whose handler was ended runs again",
          "[actor][turns]") {
  plan_cluster c{GENERATE(in_memory, durable)};
  auto kind = GENERATE(Step::WORK, Step::PROMISE);
  auto key = c.key_on(0);
  auto step =
      plan(key, {.kind = kind, .sleep = 25s, .amount = 1, .once_id = "p"});
  REQUIRE(c.call<courier>("c", carrying<Poll>(step)).get());
  c.run_until([&] { return past.has_started(step); });
  c.drain(0);
  c.run_for(100s);
  CHECK(c.total(key) == 1);
}
