#include <test/sim/seeds.hpp>

#include "backups.hpp"
#include "random_faults.hpp"
#include "transaction_calls.hpp"

namespace probe {

namespace {

namespace entities = troupe::entities;
using record_map = std::map<std::string, Record>;

// An entity lists it among its results.
troupe::calls::undo_message undo_of(std::uint64_t id) {
  Result undo;
  undo.set_id(id);
  return {entities::name_of<Result>(), undo.SerializeAsString()};
}

/// Transactions that mix both kinds of step.
class saga_history {
public:
  void issue(world& w, sim_caller& caller) {
    auto& op = operations_.emplace_back();
    std::vector<raw_call> calls;
    entities::undo_list undos;
    for (auto count = 1 + w.random.below(5); count > 0; --count) {
      auto one = step(++last_id_);
      one.set_ending(w.random.below(8) == 0 ? Step::REJECT : Step::COMMIT);
      auto key = ledger::key_of(w.random.below(ledger::keys));
      if (w.random.below(3) > 0)
        undos.emplace(calls.size(), undo_of(one.id()));
      calls.push_back(call_to(key, one));
      op.steps.emplace_back(key, one.id());
    }
    auto request = entities::atomic_call(calls, undos);
    request.done = [&op](const entities::outcome& result) {
      REQUIRE_FALSE(result.bytes.starts_with("an operator")); // [INV-TX-8]
      --op.open;
      op.has_succeeded |= result.code == troupe::errc::none;
      op.is_unknown |= result.code == troupe::errc::outcome_unknown;
    };
    if (w.random.below(4) == 0) {
      request.set_idempotency_key(std::to_string(last_id_));
      op.open = 2;
      caller.start(raw_call{request});
    }
    caller.start(std::move(request));
  }

  bool is_answered() const {
    return std::ranges::all_of(operations_,
                               [](auto& op) { return op.open == 0; });
  }

  /// Each step that has run stays or was undone once, like all the others of
  /// its transaction. A restored backup may predate the results.
  void audit(const record_map& records, bool has_results) {
    for (auto& op : operations_) {
      auto first = effects_of(records, op.steps[0]);
      REQUIRE((first == 0 || first == 1));
      for (auto& one : op.steps)
        REQUIRE(effects_of(records, one) == first);
      if (has_results && (op.has_succeeded || !op.is_unknown))
        REQUIRE(first == op.has_succeeded);
      committed += first;
    }
    for (auto& [key, record] : records)
      undone += record.results_size();
  }

  std::size_t committed = 0;
  std::size_t undone = 0;

private:
  using step_name = std::pair<std::string, std::uint64_t>;
  struct operation {
    std::vector<step_name> steps;
    int open = 1;
    bool has_succeeded = false;
    bool is_unknown = false;
  };

  static std::ptrdiff_t effects_of(const record_map& records,
                                   const step_name& one) {
    auto& record = records.at(one.first);
    return std::ranges::count(record.steps(), one.second)
           - std::ranges::count(record.results(), one.second);
  }

  std::deque<operation> operations_;
  std::uint64_t last_id_ = 0;
};

/// The keys in `undoable` get the undo 1, and the last key may reject.
troupe::pending_call<void> saga(sim_caller& caller,
                                const std::vector<std::string>& undoable,
                                const std::string& last, Step::Ending ending) {
  std::vector<raw_call> calls;
  entities::undo_list undos;
  for (auto& key : undoable) {
    undos.emplace(calls.size(), undo_of(1));
    calls.push_back(call_to(key, step(1)));
  }
  auto decisive = step(1);
  decisive.set_ending(ending);
  calls.push_back(call_to(last, decisive));
  return {caller, entities::atomic_call(calls, undos)};
}

} // namespace

TEST_CASE("undo: each step stays or is undone once, through faults, splits, "
          "decisions and restores [INV-TX-9..10]",
          "[sim][entity]") {
  auto seeds = troupe::test::slow_seeds_of(5000, 300);
  std::size_t committed = 0, undone = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto options = mixed_options_for(seed);
    options.format = partition_format::newest;
    world w{seed, options};
    w.idle_cursors = 0; // lets handlers break
    sim_caller callers[]{{w, 0}, {w, 1}};
    saga_history history;
    ledger unused;
    std::optional<broken_handlers> broken;
    std::optional<backup_taker> backups{std::in_place, w, unused};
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
    auto cuts = backups->cuts;
    backups.reset();
    broken.reset();
    end_faults(w);
    for (int i = 0; !history.is_answered(); callers[++i % 2].run())
      w.run_for(200ms);
    history.audit(final_records(w), true);
    committed += history.committed;
    undone += history.undone;
    if (cuts.empty())
      continue;
    world restored{seed, {.has_objects = mixed_options_for(seed).has_objects}};
    restored.restore(cuts[0].growth, cuts[0].logs);
    restored.shift_wall_clock(1h); // beyond the time of the cut
    history.audit(final_records(restored), false);
  }
  CHECK(committed + 3 >= 3 * seeds.size());
  CHECK(undone + 3 >= 3 * seeds.size());
}

TEST_CASE_METHOD(three_parties,
                 "undo: its entity takes calls while the outcome is open",
                 "[sim][entity]") {
  w.set_writable(partition(2), false);
  std::optional<troupe::errc> result;
  saga(caller, {keys[1], keys[0]}, keys[2], Step::REJECT)
      .then([&](const auto& end) { result = end.code(); });
  run_for(1);
  CHECK(w.call<recorder>(keys[0], step(2)).timeout(10ms).get()->steps() == 2);
  CHECK(w.record_of(keys[0]).results().empty());
  w.set_writable(partition(2), true);
  while (!result) {
    w.run_round(1ms);
    caller.run();
  }
  CHECK(result == troupe::errc::rejected);
  for (int i = 0; i < 2; ++i) // before the caller has its answer
    CHECK(w.record_of(keys[i]).results_size() == 1);
}

TEST_CASE_METHOD(three_parties, "undo: it waits behind a hold [INV-TX-10]",
                 "[sim][entity]") {
  w.set_writable(partition(1), false);
  w.set_writable(partition(2), false);
  saga(caller, {keys[0]}, keys[1], Step::REJECT).then([](auto) {});
  run_for(1);
  transaction({keys[0], keys[2]}).then([](auto) {});
  run_for(1);
  w.set_writable(partition(1), true);
  run_for(1);
  REQUIRE(is_held(0));
  REQUIRE(w.host_of(keys[0]).data().receipts().keys().empty());
  w.set_writable(partition(2), true);
  run_for(1);
  CHECK(w.record_of(keys[0]).steps_size() == 2);
  CHECK(w.record_of(keys[0]).results_size() == 1);
}

TEST_CASE_METHOD(three_parties,
                 "undo: one that fails is parked, and runs after the repair",
                 "[sim][entity]") {
  std::optional<broken_handlers> broken{std::in_place};
  CHECK(saga(caller, {keys[0]}, keys[1], Step::REJECT).get().code()
        == troupe::errc::rejected);
  CHECK(w.host_of(keys[0]).data().queues().total_of().parked_items == 1);
  broken.reset();
  run_until_quiet(w);
  CHECK(w.record_of(keys[0]).results_size() == 1);
}

TEST_CASE_METHOD(three_parties, "undo: a drop takes one only by its type",
                 "[sim][entity]") {
  using troupe::proto::PendingCommand;
  std::optional<broken_handlers> broken{std::in_place};
  CHECK_FALSE(saga(caller, {keys[0]}, keys[1], Step::REJECT).get());
  w.restart(partition(0));
  bool names_it = GENERATE(false, true);
  troupe::proto::ScanEntities request;
  request.set_modulus(w.partitions());
  request.mutable_pending()->set_action(PendingCommand::ACTION_DROP);
  auto& filter = *request.mutable_pending()->mutable_filter();
  filter.set_kind(troupe::proto::PENDING_KIND_MESSAGES);
  if (names_it)
    filter.mutable_type()->assign(entities::name_of<Result>());
  auto drop = call_to(keys[0], request);
  drop.kind = entities::item_kind::control;
  drop.type = entities::change_pending_type;
  drop.done = [&](auto& result) {
    troupe::proto::EntityPage page;
    REQUIRE(page.ParseFromString(std::string{result.bytes}));
    CHECK(page.pending().groups().at(0).count() == names_it);
    CHECK(page.pending().groups().at(0).spared_undos() == !names_it);
  };
  caller.start_and_wait(std::move(drop));
  broken.reset();
  run_until_quiet(w);
  CHECK(w.record_of(keys[0]).results_size() == !names_it);
}

TEST_CASE_METHOD(three_parties,
                 "undo: hundreds for one entity take several steps",
                 "[sim][entity]") {
  const std::vector<std::string> many(300, keys[0]);
  w.host_of(keys[0]).data().limits.step_bytes = 5000;
  CHECK(saga(caller, many, keys[1], Step::REJECT).get().code()
        == troupe::errc::rejected);
  run_until_quiet(w);
  CHECK(w.record_of(keys[0]).results_size() == 300);
}

TEST_CASE_METHOD(three_parties,
                 "undo: an operator ends a transaction whose outcome is lost",
                 "[sim][entity]") {
  bool commits = GENERATE(false, true);
  saga(caller, {keys[0], keys[1]}, keys[2], Step::COMMIT).then([](auto) {});
  while (w.host_of(keys[1]).data().receipts().keys().empty())
    w.run_round(1ms);
  w.set_writable(partition(1), false); // the outcome cannot return
  run_for(1);
  w.lose_data(partition(2));
  w.set_writable(partition(1), true);
  run_for(10);
  REQUIRE(w.host_of(keys[0]).findings().result()->receipts.key == keys[0]);
  decide(w, keys[0], commits);
  run_until_quiet(w);
  for (int i = 0; i < 2; ++i)
    CHECK(w.record_of(keys[i]).results_size() == !commits);
}

} // namespace probe
