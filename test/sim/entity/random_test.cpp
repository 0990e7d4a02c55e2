#include <test/sim/seeds.hpp>

#include "backups.hpp"
#include "caller.hpp"
#include "outsiders.hpp"
#include "random_faults.hpp"

namespace probe {

using namespace std::chrono_literals;

static void run_until_done(world& w, const ledger& calls,
                           const auto& run_a_second) {
  w.service = [](auto&) { return effect_fate::succeeds; };
  run_a_second(); // a call that has timed out may still be on its way
  for (int rounds = 0; !calls.is_answered() || !w.is_quiet(); ++rounds) {
    REQUIRE(rounds < 400);
    run_a_second();
  }
}

// Either all idle cursors are erased, or the time also goes back.
static void choose_time_faults(world& w) {
  if (w.random.below(3) > 0 || w.idle_cursors == 0) {
    w.idle_cursors = 0;
    w.deploy(troupe::entities::typed_api<recorder>::type());
  }
}

template <class Caller>
static void issue_call(world& w, Caller& caller, ledger& calls) {
  auto& entry = calls.draw(w.random);
  w.calling_node = w.random.below(world::nodes);
  caller.template call<recorder>(entry.key, entry.request)
      .timeout(w.random.below(4) == 0 ? 500ms : 20s)
      .then([&entry](troupe::reply<Count> result) {
        REQUIRE(!entry.result);
        REQUIRE(result.why() != "the reply is no longer stored");
        entry.result = std::move(result);
      });
}

static void finish_and_audit(world& w, const ledger& calls,
                             sim_caller* caller = nullptr) {
  w.deliver_late();
  w.shift_wall_clock(20 * 49h); // beyond all timers
  for (unsigned p = 0; p < w.partitions(); ++p)
    w.set_writable(p, true);
  run_until_done(w, calls, [&] {
    w.run_for(1s);
    if (caller)
      caller->run();
  });
  w.check_object_records();
  std::map<std::string, Record> records;
  for (unsigned i = 0; i < ledger::keys; ++i)
    records[ledger::key_of(i)] = w.record_of(ledger::key_of(i));
  calls.audit(records);
}

/// Returns the final number of partitions.
static unsigned run_with_faults(world& w, int steps, unsigned split_share,
                                std::vector<backup_taker::cut>* cuts = nullptr,
                                sim_caller* caller = nullptr) {
  choose_time_faults(w);
  ledger calls;
  std::optional<broken_handlers> broken;
  std::optional<backup_taker> backups{std::in_place, w, calls};
  for (int i = 0; i < steps; ++i) {
    if (cuts)
      backups->step();
    if (caller)
      caller->run();
    auto choice = w.random.below(100 + split_share);
    if (choice >= 100)
      step_split(w);
    else if (choice < 9 && caller)
      issue_call(w, *caller, calls);
    else if (choice < 9)
      issue_call(w, w, calls);
    else if (choice < 25)
      w.send_batches();
    else if (choice < 55)
      w.deliver_any();
    else if (choice < 82)
      w.commit_one(w.random.below(w.partitions()));
    else if (choice < 92)
      w.pass_time(1ms * w.random.below(800));
    else
      inject_fault(w, broken);
    // Without calm stretches, few splits would get beyond their copy.
    if (split_share > 0 && w.random.below(12) == 0)
      w.run_for(20ms);
  }
  auto reached = w.growth().layout.count;
  broken.reset();
  if (cuts)
    *cuts = std::move(backups->cuts);
  backups.reset();
  finish_and_audit(w, calls, caller);
  return reached;
}

TEST_CASE("entities: everything takes effect once under random faults",
          "[sim][entity]") {
  for (auto seed : troupe::test::slow_seeds_of(1500, 500)) {
    INFO(troupe::test::replay_of(seed));
    world w{seed, options_for(seed)};
    run_with_faults(w, 900, 0);
  }
}

TEST_CASE("splits: each key has one owner, and everything takes effect once",
          "[sim][entity]") {
  auto seeds = troupe::test::slow_seeds_of(4500, 500);
  std::size_t switches = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    world w{seed, options_for(seed)};
    switches += run_with_faults(w, 1200, 25) - world::initial_partitions;
  }
  CHECK(switches + 1 >= seeds.size()); // under faults, not afterwards
}

TEST_CASE("backups: every cut restores whole [INV-STORE-4]", "[sim][entity]") {
  auto seeds = troupe::test::seeds_of(700, 100);
  std::size_t during_splits = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    std::vector<backup_taker::cut> cuts;
    world w{seed, options_for(seed)};
    run_with_faults(w, 800, 25, &cuts);
    for (auto& cut : cuts) {
      world restored{seed};
      restored.restore(cut.growth, cut.logs);
      finish_and_audit(restored, cut.calls);
      during_splits += cut.growth.is_splitting();
    }
  }
  CHECK(2 * during_splits + 1 >= seeds.size());
}

TEST_CASE("objects: everything takes effect once, through faults, splits and "
          "restores [INV-OBJECT-1..4]",
          "[sim][entity]") {
  auto seeds = troupe::test::slow_seeds_of(3000, 150);
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    std::vector<backup_taker::cut> cuts;
    world w{seed, with_objects(options_for(seed))};
    // A timer that waits for a load while the time goes back would look early.
    w.idle_cursors = 0;
    sim_caller caller{w, 0}; // calls that wait for a load are deferred
    run_with_faults(w, 1500, 25, &cuts, &caller);
    if (cuts.empty())
      continue;
    world restored{seed, with_objects({})};
    restored.restore(cuts.back().growth, cuts.back().logs);
    finish_and_audit(restored, cuts.back().calls);
  }
}

TEST_CASE("backups: a cut fails if a split advances meanwhile",
          "[sim][entity]") {
  using troupe::backup::cut_coordinator;
  using phase = cut_coordinator::phase;
  troupe::node_id node{1};
  troupe::backup::region_growths growths{{troupe::region_id{1}, {}}};
  cut_coordinator cut{{{node}, {}, growths}};
  for (auto step : {phase::probing, phase::holding, phase::releasing})
    cut.receive(node, step, {.map_version = 7});
  cut.see_map(6, growths); // too old to tell
  bool advances = GENERATE(false, true);
  if (advances)
    growths.begin()->second.phase = troupe::split_phase::copying;
  cut.see_map(7, growths);
  CHECK(cut.current() == (advances ? phase::failed : phase::done));
}

TEST_CASE("backups: a stopped partition needs one image, and must stay stopped",
          "[sim][entity]") {
  using troupe::backup::cut_coordinator;
  using phase = cut_coordinator::phase;
  troupe::partition_key key{troupe::region_id{1}, 0};
  troupe::backup::stopped_partitions stopped{{key, troupe::log_index{3}}};
  cut_coordinator cut{
      {{troupe::node_id{1}, troupe::node_id{2}}, {key}, {}, stopped}};
  auto images = GENERATE(0u, 1u, 2u);
  for (auto step : {phase::probing, phase::holding, phase::releasing})
    for (auto node : {1u, 2u}) {
      cut_coordinator::reply reply{.map_version = 7};
      if (step == phase::holding && node <= images)
        reply.images.push_back(key);
      cut.receive(troupe::node_id{node}, step, reply);
    }
  bool has_run = GENERATE(false, true);
  if (has_run)
    stopped[key] = troupe::log_index{6};
  cut.see_map(7, {}, stopped);
  CHECK(cut.current()
        == (images > 0 && !has_run ? phase::done : phase::failed));
  CHECK(cut.unreadable().has_value() == (images == 0));
}

TEST_CASE("clients: calls take effect once, and watchers see committed states",
          "[sim][entity]") {
  std::size_t steps = 0;
  auto seeds = troupe::test::slow_seeds_of(1500, 500);
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    world w{seed, options_for(seed)};
    choose_time_faults(w);
    outside_client clients[]{{w, "alice"}, {w, "bob"}};
    watchers watching{w};
    ledger calls;
    std::optional<broken_handlers> broken;
    auto run_for = [&](std::chrono::milliseconds span) {
      for (auto& one : clients)
        one.run();
      watching.run();
      w.run_for(span);
    };
    for (int i = 0; i < 1500; ++i) {
      auto& client = clients[w.random.below(2)];
      auto choice = w.random.below(100);
      if (choice < 5)
        issue_call(w, client, calls);
      else if (choice < 35)
        client.step(true);
      else if (choice < 45)
        watching.step();
      else if (choice < 72)
        w.deliver_any();
      else if (choice < 86)
        w.commit_one(w.random.below(w.partitions()));
      else if (choice < 89)
        w.pass_time(1ms * w.random.below(400));
      else if (choice < 94)
        step_split(w);
      else if (choice < 96)
        run_for(20ms);
      else
        inject_fault(w, broken);
    }
    broken.reset();
    w.deliver_late();
    w.shift_wall_clock(20 * 49h);
    for (unsigned p = 0; p < w.partitions(); ++p)
      w.set_writable(p, true);
    run_until_done(w, calls, [&] { run_for(1s); });
    for (int i = 0; i < 16; ++i) // a lost poll takes 10 s
      run_for(1s);
    std::map<std::string, Record> records;
    for (unsigned i = 0; i < ledger::keys; ++i) {
      auto& record = records[ledger::key_of(i)] =
          w.record_of(ledger::key_of(i));
      steps += record.steps().size();
    }
    calls.audit(records);
    watching.audit(records);
  }
  CHECK(steps > 20 * seeds.size());
}

} // namespace probe
