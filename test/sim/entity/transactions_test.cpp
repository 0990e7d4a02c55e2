#include <list>

#include <test/sim/seeds.hpp>

#include "backups.hpp"
#include "random_faults.hpp"
#include "transaction_calls.hpp"

namespace probe {

namespace {

/// Transactions and single calls that append to the entities' lists of steps,
/// or read their lengths. The final lists give the order at each entity.
class transaction_history {
public:
  void issue(world& w, sim_caller& caller) {
    auto& op = operations_.emplace_back(operation{&caller, ++clock_});
    std::vector<raw_call> parts;
    auto reads = w.random.below(3) == 0 ? 1 + w.random.below(3) : 0;
    for (auto writes = w.random.below(3) + (reads == 0); writes > 0; --writes) {
      auto& one = *op.writes.emplace_back(&calls.draw(w.random));
      if (w.random.below(2) == 0)
        one.request.set_ending(Step::COMMIT);
      parts.push_back(call_to(one.key, one.request));
    }
    for (; reads > 0; --reads)
      parts.push_back(call_to(
          op.reads.emplace_back(ledger::key_of(w.random.below(ledger::keys)), 0)
              .first,
          Read{}));
    auto request =
        parts.size() == 1 ? parts[0] : troupe::entities::atomic_call(parts);
    request.done =
        std::bind_front(&transaction_history::ended, this, std::ref(op));
    if (w.random.below(4) == 0) {
      request.set_idempotency_key(std::to_string(op.began));
      op.open = 2;
      op.caller = nullptr;
      caller.start(raw_call{request});
    }
    caller.start(std::move(request));
  }

  bool is_answered() const {
    return std::ranges::all_of(operations_,
                               [](auto& op) { return op.open == 0; });
  }

  void check_atomic(const std::map<std::string, Record>& records) const {
    for (auto& op : operations_)
      for (auto* one : op.writes)
        REQUIRE(has_run(records, *one) == has_run(records, *op.writes[0]));
  }

  /// Removes operations without predecessors, until none is left.
  void check_strictly_serializable(
      const std::map<std::string, Record>& records) const {
    std::list<const operation*> left;
    for (auto& op : operations_)
      if (op.has_committed()
          || (!op.writes.empty() && has_run(records, *op.writes[0])))
        left.push_back(&op);
    std::map<std::string, int> lengths;
    while (!left.empty()) {
      auto next = std::ranges::find_if(left, [&](auto* op) {
        return may_be_next(*op, left, records, lengths);
      });
      REQUIRE(next != left.end());
      for (auto* one : (*next)->writes)
        ++lengths[one->key];
      left.erase(next);
    }
  }

  ledger calls;
  std::size_t committed = 0;

private:
  struct operation {
    const sim_caller* caller; // null if it was sent twice
    std::uint64_t began;
    std::uint64_t committed_by = UINT64_MAX;
    std::vector<ledger::entry*> writes{};
    std::vector<std::pair<std::string, int>> reads{}; // after its writes
    int open = 1;
    bool is_unknown = false;

    bool has_committed() const { return committed_by != UINT64_MAX; }
    bool is_single() const { return writes.size() + reads.size() == 1; }
    bool is_ordered_write() const {
      return caller && is_single() && reads.empty() && has_committed();
    }
  };

  static bool has_run(const std::map<std::string, Record>& records,
                      const ledger::entry& one) {
    return std::ranges::count(records.at(one.key).steps(), one.request.id())
           > 0;
  }

  static bool may_be_next(const operation& op,
                          const std::list<const operation*>& left,
                          const std::map<std::string, Record>& records,
                          std::map<std::string, int> lengths) {
    for (auto* one : op.writes)
      if (records.at(one->key).steps(lengths[one->key]++) != one->request.id())
        return false;
    return std::ranges::all_of(left, [&](auto* other) {
      for (auto& [key, length] : other->reads)
        if (other->has_committed()
            && (other == &op ? lengths[key] != length : lengths[key] > length))
          return false;
      bool was_sent_first = other->is_ordered_write() && op.is_ordered_write()
                            && other->caller == op.caller
                            && other->began < op.began
                            && other->writes[0]->key == op.writes[0]->key;
      return other->committed_by > op.began && !was_sent_first;
    });
  }

  void ended(operation& op, const troupe::entities::outcome& result) {
    REQUIRE_FALSE(result.bytes.starts_with("an operator")); // [INV-TX-8]
    --op.open;
    op.is_unknown |= result.code == troupe::errc::outcome_unknown;
    if (op.has_committed())
      return;
    if (result.code != troupe::errc::none) {
      for (auto* one : op.writes)
        if (op.open == 0)
          one->result.emplace(troupe::call_error{
              op.is_unknown ? troupe::errc::outcome_unknown : result.code,
              std::string{result.bytes}});
      return;
    }
    op.committed_by = ++clock_;
    if (op.is_single())
      return take_reply(op, 0, result);
    ++committed;
    auto rest = result.bytes;
    for (troupe::entities::step_reply one; one.read(rest);)
      take_reply(op, one.position, {{}, one.type, one.payload});
  }
  static void take_reply(operation& op, std::size_t position,
                         const troupe::entities::outcome& result) {
    if (position < op.writes.size())
      op.writes[position]->result = decode_reply<Count>(result);
    else
      op.reads.at(position - op.writes.size()).second =
          decode_reply<Record>(result)->steps_size();
  }

  std::deque<operation> operations_;
  std::uint64_t clock_ = 0;
};

} // namespace

TEST_CASE("transactions: they are strictly serializable through faults, splits "
          "and restores [INV-TX-1..8]",
          "[sim][entity]") {
  auto seeds = troupe::test::slow_seeds_of(5000, 300);
  std::size_t committed = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    world w{seed, mixed_options_for(seed)};
    w.idle_cursors = 0; // lets handlers break
    sim_caller callers[]{{w, 0}, {w, 1}};
    transaction_history history;
    std::optional<broken_handlers> broken;
    std::optional<backup_taker> backups{std::in_place, w, history.calls};
    for (int i = 0; i < 1200; ++i) {
      if (i > 900)
        backups->step();
      if (auto choice = w.random.below(100); choice < 6)
        history.issue(w, callers[choice % 2]);
      else if (choice < 10)
        decide(w, ledger::key_of(w.random.below(ledger::keys)),
               choice % 2 == 0);
      else
        step_at_random(w, broken);
      callers[i % 2].run();
    }
    committed += history.committed;
    auto cuts = backups->cuts;
    backups.reset();
    broken.reset();
    end_faults(w);
    w.service = [](auto&) { return effect_fate::succeeds; };
    for (int i = 0; !history.is_answered(); callers[++i % 2].run())
      w.run_for(200ms);
    auto records = final_records(w);
    history.calls.audit(records);
    history.check_atomic(records);
    history.check_strictly_serializable(records);
    if (cuts.empty())
      continue;
    world restored{seed, {.has_objects = mixed_options_for(seed).has_objects}};
    restored.restore(cuts[0].growth, cuts[0].logs);
    restored.shift_wall_clock(1h); // beyond the time of the cut
    records = final_records(restored);
    cuts[0].calls.audit(records);
    history.check_atomic(records);
  }
  CHECK(committed + 3 >= 3 * seeds.size());
}

TEST_CASE_METHOD(three_parties,
                 "transactions: they pass parked messages [INV-TX-5]",
                 "[sim][entity]") {
  broken_handlers broken;
  for (auto& key : keys)
    REQUIRE(w.call<recorder>(key, step(2, {key})).get());
  REQUIRE(w.host_of(keys[0]).data().queues().total_of().parked_queues == 1);
  CHECK(transaction(keys).get());
}

TEST_CASE_METHOD(three_parties,
                 "transactions: a series of them lets a feed's message through",
                 "[sim][entity]") {
  bool has_run = false;
  for (int i = 0; i < 200 && !has_run; ++i) {
    transaction(keys).then([](auto) {});
    w.run_round(1ms);
    if (i > 5)
      has_run = w.host_of(keys[0]).run_single(keys[0], "probe.Read", {}).code
                == troupe::errc::none;
  }
  CHECK(has_run);
}

TEST_CASE_METHOD(three_parties, "transactions: a hold has a bounded size",
                 "[sim][entity]") {
  auto large = step(1, {"far"});
  large.set_note_bytes(1'000'000);
  std::vector parts(5, call_to(keys[0], large));
  parts.push_back(call_to(keys[1], step(2)));
  CHECK(troupe::pending_call<void>{caller, troupe::entities::atomic_call(parts)}
            .get()
            .code()
        == troupe::errc::message_too_large);
}

TEST_CASE_METHOD(three_parties,
                 "transactions: a silent partition blocks only those on their "
                 "way [INV-TX-4] [INV-TX-7]",
                 "[sim][entity]") {
  w.set_writable(partition(2), false);
  transaction({keys[1], keys[2]}).then([](auto) {});
  run_for(1);
  CHECK(w.call<recorder>(key_in(partition(1), 1), step(2)).timeout(10ms).get());
  CHECK_THAT(transaction({keys[0], keys[1]}).get().why(),
             troupe::test::has_text("for over 5 s"));
  CHECK_FALSE(is_held(0));
  std::string neighbour = "a";
  while (w.growth().layout.partition_for(neighbour) != partition(1))
    neighbour += 'a';
  CHECK_THAT(transaction({neighbour, keys[2]}).get().why(),
             troupe::test::has_text("takes no messages"));
  decide(w, keys[1], false);
  run_for(120);
  CHECK(is_held(1));
  w.set_writable(partition(2), true);
  run_for(2);
  for (int i = 0; i < 3; ++i)
    CHECK(w.record_of(keys[i]).steps_size() == (i > 0));
}

TEST_CASE_METHOD(
    three_parties,
    "transactions: an operator ends one whose outcome is lost [INV-TX-8]",
    "[sim][entity]") {
  bool commits = GENERATE(false, true);
  std::optional<troupe::errc> result;
  transaction(keys).then([&](const auto& end) { result = end.code(); });
  while (!is_held(1))
    w.run_round(1ms);
  w.set_writable(partition(1), false); // the outcome cannot return
  run_for(1);
  w.lose_data(partition(2));
  w.set_writable(partition(1), true);
  run_for(10);
  REQUIRE((is_held(0) && is_held(1)));
  decide(w, keys[0], commits);
  run_for(2);
  CHECK(result == troupe::errc::outcome_unknown);
  for (int i = 0; i < 2; ++i)
    CHECK(w.record_of(keys[i]).steps_size() == commits);
}

TEST_CASE_METHOD(three_parties,
                 "transactions: no operator aborts one that has committed "
                 "[INV-TX-12]",
                 "[sim][entity]") {
  using namespace troupe::entities;
  transaction(keys).then([](auto) {});
  auto loser = GENERATE(0, 1);
  while (!is_held(loser))
    w.run_round(1ms);
  auto earlier = w.log_of(partition(loser));
  run_for(1);
  w.rewind(partition(loser), earlier);
  run_for(1);
  REQUIRE(is_held(loser));
  auto stored = w.host_of(keys[loser]).data().holds().records.find(keys[loser]);
  troupe::proto::ResolveHold abort;
  abort.mutable_transaction()->assign(
      transaction_plan::from(hold::from(*stored).plan).id);
  auto request = call_to(keys[loser], abort);
  request.kind = item_kind::control;
  request.procedure = start_decision;
  request.done = [](auto& result) {
    CHECK(result.code == troupe::errc::conflict);
    CHECK(result.bytes.contains("has committed"));
  };
  caller.start_and_wait(std::move(request));
  REQUIRE(is_held(loser));
  decide(w, keys[loser], false); // as if the last entity had not answered
  run_for(2);
  for (auto& key : keys)
    CHECK(w.record_of(key).steps_size() == 1);
}

TEST_CASE("transactions: the history keeps the latest commits",
          "[sim][entity]") {
  using troupe::entities::commit_history;
  troupe::entities::store data{nullptr};
  data.upgrade_to(partition_format::newest);
  auto kept = commit_history::ids_per_record * commit_history::records_max;
  auto count = troupe::test::is_long_tier() ? kept + 100 : 100;
  for (std::size_t id = 0; id < count; ++id)
    data.commits().add(std::to_string(id));
  CHECK(data.commits().has("0") == (count < kept));
  CHECK(data.commits().has("99"));
  CHECK(data.commits().has(std::to_string(count - 1)));
  CHECK_FALSE(data.commits().has(std::to_string(count)));
}

TEST_CASE_METHOD(
    three_parties,
    "transactions: a decision is repeated if it is lost too [INV-TX-11]",
    "[sim][entity]") {
  transaction({keys[0], keys[1]}).then([](auto) {});
  while (!is_held(0))
    w.run_round(1ms);
  // The second partition gets each message, and loses its answer.
  auto lose_answer = [&] {
    auto& second = w.host_of(keys[1]).data();
    while (second.window().empty())
      w.run_round(1ms);
    w.set_writable(partition(0), false);
    run_for(1);
    w.lose_data(partition(1));
    w.set_writable(partition(0), true);
  };
  lose_answer();
  decide(w, keys[0], false);
  lose_answer();
  REQUIRE(is_held(0));
  w.restart(partition(0));
  run_for(5);
  CHECK_FALSE(is_held(0));
}

TEST_CASE_METHOD(three_parties,
                 "transactions: a result without an idempotency key goes once "
                 "it is confirmed",
                 "[sim][entity]") {
  auto recorded = [&] {
    return w.host_of(keys[0]).data().recorded().expiries.count;
  };
  for (int i = 0; i < 10; ++i) {
    REQUIRE(transaction(keys).get());
    CHECK(recorded() <= 2); // its poll confirms the one before
  }
  REQUIRE(transaction(keys).idempotency_key("kept").get());
  REQUIRE(transaction(keys).get());
  run_for(2);
  CHECK(recorded() == 1);
}

TEST_CASE_METHOD(
    three_parties,
    "transactions: the time behind a hold is measured, and its entity is named",
    "[sim][entity]") {
  w.set_writable(partition(1), false);
  transaction({keys[0], keys[1]}).then([](auto) {});
  run_for(1);
  for (int i = 0; i < 3; ++i)
    caller.call<recorder>(keys[0], step(2)).then([](auto) {});
  run_for(2);
  w.set_writable(partition(1), true);
  run_for(3);
  auto& first = w.host_of(keys[0]);
  CHECK(first.data().counts().hold_wait >= 3 * 1900ms);
  CHECK(first.data().counts().hold_wait <= 3 * 2700ms);
  auto named = first.findings().result()->report.contended();
  REQUIRE(named.size() == 1);
  CHECK(named[0].key() == keys[0]);
  CHECK(named[0].waited_ms() * 1ms
        == std::chrono::ceil<std::chrono::milliseconds>(
            first.data().counts().hold_wait));
  run_for(62);
  CHECK(first.findings().result() == nullptr);
}

} // namespace probe
