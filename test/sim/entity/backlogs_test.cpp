// Backpressure, and the operator's commands for pending work.
#include <test/sim/seeds.hpp>
#include <troupe/cluster/entity/effects/effect_turns.hpp>

#include "troublemakers.hpp"

namespace probe {

using namespace std::chrono_literals;
using namespace troupe::entities;
using troupe::errc;
using troupe::proto::PendingCommand;
using troupe::test::has_text;

namespace {

struct troubled_world {
  world w{1,
          {.sizes = {.partition_bytes = 1u << 20,
                     .backlog_bytes = 10'000,
                     .pending_bytes = 100'000,
                     .window_bytes = 20'000,
                     .flow_bytes = 3000,
                     .page_records = 2}}};
  troublemakers trouble{w};

  void run(int rounds, std::chrono::milliseconds each = 100ms) {
    for (int i = 0; i < rounds; ++i)
      w.run_for(each);
  }

  std::string refusal_of(const std::string& key, const std::string& to,
                         unsigned count = 1) {
    trouble.last_refusal.clear();
    trouble.send(key, to, "cheap", count);
    run(3);
    return trouble.last_refusal;
  }

  std::uint64_t count(PendingCommand::Action action,
                      const troupe::proto::PendingFilter& filter = {}) {
    std::uint64_t sum = 0;
    auto report = trouble.command(action, filter);
    for (auto& group : report.groups())
      sum += group.count();
    return sum;
  }

  void finish(std::int64_t dropped = 0) {
    troublemakers::are_active = false;
    run_until_quiet(w, 400);
    CHECK(trouble.missing() == dropped);
  }
};

} // namespace

TEST_CASE_METHOD(
    troubled_world,
    "backlogs: only calls that add to one are refused [INV-ENTITY-16]",
    "[sim][entity]") {
  auto fees = key_in(1), neighbour = key_in(1, 1);
  trouble.send("payer", fees, "poison", 70);
  run(30);
  for (int i = 0; i < 100; ++i)
    REQUIRE(refusal_of("payer", fees)
            == "an entity in partition probe/1 has too many incoming messages, "
               "which are parked; troupectl pending probe shows its key");
  CHECK(refusal_of("payer", neighbour).empty());
  auto largest = trouble.command(PendingCommand::ACTION_UNSPECIFIED).largest(0);
  CHECK(largest.key() == fees);
  CHECK(largest.count() == 70);
  CHECK(largest.oldest_ms() > 30'000);
  finish();
  run(10);
  CHECK(refusal_of("payer", fees).empty());
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: an outage refuses effects, and names them",
                 "[sim][entity]") {
  std::string key, refusal;
  for (int i = 0; i < 200 && refusal.empty(); ++i)
    refusal = refusal_of(key = "fails" + std::to_string(i), "", 40);
  CHECK_THAT(refusal, has_text("has too many unfinished effects probe.Work"));
  CHECK(refusal_of("cart", key).empty());
  CHECK(refusal_of(key, "cart").empty());
  finish();
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: ever new keys cannot fill a partition",
                 "[sim][entity]") {
  for (unsigned i = 0; i < 60; ++i) {
    trouble.send("payer", key_in(1, i), "poison", 40);
    run(20);
  }
  CHECK(trouble.last_refusal
        == "partition probe/1 has too many incoming messages");
  CHECK(refusal_of("payer", key_in(1, 99)).empty()); // another type
  CHECK(w.host_of(key_in(1)).data().queues().total_of().bytes < 210'000);
  finish();
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: waiting runs no handler, and writes nothing",
                 "[sim][entity]") {
  troupe::proto::PendingFilter fees;
  fees.set_key("fees");
  trouble.command(PendingCommand::ACTION_PAUSE, fees);
  trouble.send("hangs", "", "", 50);
  for (int i = 0; i < 100; ++i) {
    trouble.send_later("invoice" + std::to_string(i), "fees", "cheap", 5);
    run(1);
  }
  run(10);
  std::size_t work = 0;
  w.observer = [&](store& data, auto entry) {
    work += entry.size();
    for (auto runs : std::exchange(data.counts().runs, {}))
      work += runs;
  };
  run(1);
  work = 0;
  run(600);
  CHECK(work == 0);
  CHECK(count(PendingCommand::ACTION_COUNT, fees) < 100);
  CHECK(w.host_of("fees").findings().result()->oldest.at(queue_kind::timers)
        < w.now().wall - 1min);
  trouble.command(PendingCommand::ACTION_RESUME);
  finish();
}

TEST_CASE_METHOD(
    troubled_world,
    "backlogs: a loop slows down without stopping, and can be dropped",
    "[sim][entity]") {
  trouble.send("start", "loop0", "loop", 1);
  run(1000, 1s);
  auto before = trouble.missing();
  run(200, 1s);
  CHECK(trouble.missing() > before);
  CHECK(trouble.missing() < 700);
  trouble.command(PendingCommand::ACTION_PAUSE);
  for (int i = 0; i < 3; ++i) { // the pause outlasts splits and restarts
    w.begin_split();
    run(100);
    w.restart(i);
  }
  before = trouble.missing();
  run(100, 1s);
  CHECK(std::cmp_equal(count(PendingCommand::ACTION_COUNT), before));
  CHECK(std::cmp_equal(count(PendingCommand::ACTION_DROP), before));
  CHECK(trouble.command(PendingCommand::ACTION_RESUME).pauses().empty());
  finish(before);
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: a drop takes only what its filter selects",
                 "[sim][entity]") {
  trouble.send("hangs", "", "", 45);
  trouble.send("fails", "", "", 7);
  trouble.send("payer", "fees", "poison", 2);
  trouble.send("payer", "fees", "cheap", 3);
  trouble.call("clock", "alarm");
  run(20);
  troupe::proto::PendingFilter by_key, by_type, by_kind;
  by_key.set_key("hangs");
  by_type.set_type("poison");
  by_kind.set_kind(troupe::proto::PENDING_KIND_TIMERS);
  CHECK(count(PendingCommand::ACTION_DROP, by_key) == 45);
  CHECK(count(PendingCommand::ACTION_DROP, by_type) == 2);
  CHECK(count(PendingCommand::ACTION_DROP, by_kind) == 1);
  run(1);
  CHECK(count(PendingCommand::ACTION_COUNT) == 7);
  finish(47);
}

TEST_CASE_METHOD(
    troubled_world,
    "backlogs: a skipped repeating timer blocks nothing until it has succeeded",
    "[sim][entity]") {
  auto request = step(1);
  request.set_timer_ms(1000);
  request.set_repeat(true);
  REQUIRE(w.call<recorder>("k", request).get());
  troupe::proto::PendingFilter messages;
  messages.set_kind(troupe::proto::PENDING_KIND_MESSAGES);
  for (int rings : {1, 2}) {
    std::optional<broken_handlers> broken{std::in_place};
    run(30);
    CHECK(count(PendingCommand::ACTION_DROP, messages) == 1);
    run(30);
    CHECK(count(PendingCommand::ACTION_COUNT, messages) == 0);
    broken.reset();
    run(10);
    CHECK(w.record_of("k").rings_size() == rings);
  }
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: one key's recorded replies leave room for others",
                 "[sim][entity]") {
  auto large = step(1);
  large.set_ballast_bytes(50'000);
  REQUIRE(w.call<recorder>(key_in(0), large).get());
  auto read = [&](unsigned key, int id) {
    return w.call<recorder>(key_in(0, key), Read{})
        .idempotency_key(std::to_string(id))
        .get();
  };
  for (int i = 0; i < 11; ++i) // just over half of the limit
    REQUIRE(read(0, i));
  CHECK_THAT(read(0, 11).why(), has_text("quota"));
  CHECK(read(1, 10));
  REQUIRE(w.call<recorder>(key_in(0), large).get());
  CHECK(read(0, 0)->steps_size() == 1);
  run(1, 25h);
  CHECK(w.host_of(key_in(0)).data().bytes() < 50'100);
  CHECK(read(0, 11));
}

TEST_CASE_METHOD(troubled_world, "backlogs: a store that lags delays calls",
                 "[sim][entity]") {
  std::optional<errc> result;
  w.set_lagging(0, true);
  w.call<recorder>(key_in(0), step(1)).then([&](auto x) { result = x.code(); });
  run(50);
  CHECK_FALSE(result);
  w.set_lagging(0, false);
  run(6);
  CHECK(result == errc::none);
}

TEST_CASE("backlogs: calls overtake those of other keys only",
          "[sim][entity]") {
  for (auto seed : troupe::test::seeds_of(400)) {
    INFO(troupe::test::replay_of(seed));
    world w{seed, {.batch_bytes = 1000}};
    std::map<std::string, ids> expected;
    std::size_t open = 0;
    for (unsigned id = 1; id < 200 || open > 0; ++id) {
      for (auto n = id < 200 ? w.random.below(6) : 0; n > 0; --n, ++open) {
        auto key = key_in(0, w.random.below(4));
        w.call<recorder>(key, step(expected[key].emplace_back(id * 10 - n)))
            .timeout(10min)
            .then([&](auto) { --open; });
      }
      w.send_batches();
      if (w.random.below(10) == 0)
        w.delay_any();
      if (w.random.below(10) == 0)
        w.deliver_late();
      if (id == 50)
        w.begin_split();
      w.run_round(10ms);
    }
    for (auto& [key, steps] : expected)
      REQUIRE(ids_in(w.record_of(key).steps()) == steps);
  }
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: ever new keys cannot pass on without limit",
                 "[sim][entity]") {
  trouble.send("payer", "fees", "poison", 1);
  run(3);
  int accepted = 0;
  for (; accepted < 1000; ++accepted) {
    auto request = step(1, {"order" + std::to_string(accepted), "fees"});
    request.set_note_bytes(2000);
    if (!w.call<recorder>("cart", request).get())
      break;
    run(1, 10ms);
  }
  CHECK(accepted < 350);
  CHECK(w.host_of("fees").data().queues().get({"fees"}).bytes < 50'000);
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: parked results refuse their key's effects",
                 "[sim][entity]") {
  trouble.send("payer", "k", "poison", 1);
  CHECK(refusal_of("k", "", 70).empty());
  run(100);
  CHECK_THAT(refusal_of("k", ""), has_text("too many incoming messages"));
  finish();
}

TEST_CASE_METHOD(troubled_world,
                 "backlogs: an erased entity leaves no waiting timer",
                 "[sim][entity]") {
  trouble.command(PendingCommand::ACTION_PAUSE);
  trouble.send_later("secret", "k", "cheap", 1);
  run(5);
  REQUIRE(w.erase<recorder>("secret").get());
  CHECK_THAT(w.host_of("secret").data().snapshot(), !has_text("secret"));
}

TEST_CASE("backlogs: a key whose effects hang leaves threads for retries",
          "[sim][entity]") {
  effect_turns<int> turns{GENERATE(2U, 3U, 16U)};
  bool are_retries = GENERATE(false, true);
  for (int i = 0; i < 100; ++i)
    turns.add({"hangs", are_retries, i});
  while (turns.can_start())
    turns.start();
  turns.add({"other", true, 0});
  CHECK(turns.start().key == "other");
}

TEST_CASE(
    "backlogs: a batch of fan-outs takes several log entries [INV-ENTITY-15]",
    "[sim][entity]") {
  world w{1, {.sizes = {.step_bytes = 4000}}};
  troublemakers trouble{w};
  w.observer = [](store&, auto entry) { REQUIRE(entry.size() < 12'000); };
  for (int i = 0; i < 20; ++i)
    trouble.send("star", "fan*", "cheap", 50);
  w.run_for(1s);
  run_until_quiet(w);
  CHECK(trouble.missing() == 0);
}

} // namespace probe
