#include <test/sim/seeds.hpp>

#include "random_faults.hpp"
#include "tours.hpp"

namespace probe {

namespace {

using troupe::entities::receiver_state;
using troupe::proto::PendingCommand;
using troupe::test::has_text;

/// Draws random jobs, and compares the final records with them.
class tour_ledger {
public:
  /// Only the jobs of this key are dropped.
  static inline const std::string dropped_key = ledger::key_of(0);

  void issue(world& w) {
    auto& one = entries_.emplace_back(entry{any_key(w)});
    one.tour.set_id(entries_.size());
    for (auto stages = w.random.below(5); stages > 0; --stages) {
      std::set<std::string> keys;
      for (auto count = 1 + w.random.below(3); count > 0; --count)
        keys.insert(any_key(w));
      auto& stage =
          add_stage(one.tour, ++last_step_, {keys.begin(), keys.end()},
                    Tour::Stage::Form(w.random.below(4)));
      if (w.random.below(12) == 0)
        stage.mutable_step()->set_ending(Step::REJECT);
    }
    StartTours start;
    *start.mutable_tour() = one.tour;
    start.set_count(1);
    // Nobody polls for the result of a call that waits behind a hold.
    w.entity_port().start(
        {.region = guide::name,
         .key = one.key,
         .type = troupe::entities::name_of<StartTours>(),
         .payload = start.SerializeAsString(),
         .done = [&one](const troupe::entities::outcome& result) {
           one.code = result.type == troupe::entities::deferred_type
                          ? troupe::errc::outcome_unknown
                          : result.code;
         }});
  }

  bool is_answered() const {
    return std::ranges::all_of(entries_, [](auto& x) { return !!x.code; });
  }

  /// Returns the number of jobs that have ended.
  std::size_t audit(const std::map<std::string, Record>& records) const {
    std::size_t ended = 0;
    for (auto& [key, tour, code] : entries_) {
      INFO("job " << tour.id() << " of " << key);
      auto results = std::ranges::count(records.at(key).tours(), tour.id());
      REQUIRE(results <= 1);
      if (key != dropped_key && code != troupe::errc::outcome_unknown)
        REQUIRE(results == (code == troupe::errc::none));
      audit_stages(records, tour, results == 1);
      ended += results;
    }
    for (auto& [key, record] : records)
      for (auto& reason : record.failures())
        REQUIRE(reason == "no");
    return ended;
  }

private:
  struct entry {
    std::string key;
    Tour tour{};
    std::optional<troupe::errc> code{};
  };

  static std::string any_key(world& w) {
    return ledger::key_of(w.random.below(ledger::keys));
  }

  static void audit_stages(const std::map<std::string, Record>& records,
                           const Tour& tour, bool has_ended) {
    bool is_reached = true;
    for (auto& stage : tour.stages()) {
      INFO("step " << stage.step().id());
      std::ptrdiff_t total = 0;
      for (auto& [key, record] : records) {
        auto count = std::ranges::count(record.steps(), stage.step().id());
        REQUIRE(count <= 1);
        total += count;
      }
      is_reached = is_reached && stage.step().ending() == Step::COMMIT;
      auto all = !is_reached                    ? 0
                 : stage.form() == stage.CHOICE ? 1
                                                : stage.keys_size();
      REQUIRE(total <= all);
      if (has_ended || (total > 0 && stage.form() == stage.TRANSACTION))
        REQUIRE(total == all);
      is_reached = is_reached && total == all;
    }
  }

  std::deque<entry> entries_;
  std::uint64_t last_step_ = 0;
};

Tour two_stops(const touring_world& w) {
  Tour tour;
  add_stage(tour, 1, {w.first});
  add_stage(tour, 2, {w.second});
  return tour;
}

void operate_at_random(world& w) {
  auto choice = w.random.below(12);
  auto key = ledger::key_of(w.random.below(ledger::keys));
  auto ignore = [](auto&) {};
  if (choice < 1)
    command_jobs(w, tour_ledger::dropped_key, PendingCommand::ACTION_DROP,
                 ignore);
  else if (choice < 2)
    command_jobs(w, key, PendingCommand::ACTION_PAUSE, ignore);
  else if (choice < 6)
    command_jobs(w, key, PendingCommand::ACTION_RESUME, ignore);
  else if (choice < 7)
    w.states[w.random.below(w.partitions())] = receiver_state::stopped;
  else if (choice < 10)
    w.states.clear();
  else if (choice < 11)
    w.shift_wall_clock(w.random.below(2) == 0 ? 49h : -49h);
  else
    w.stall(31s); // probes follow the calls that are on their way
}

} // namespace

TEST_CASE("jobs: each call takes effect once, under faults and commands",
          "[sim][entity]") {
  std::size_t ended = 0;
  auto seeds = troupe::test::slow_seeds_of(3000, 150);
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto options = mixed_options_for(seed);
    options.format = partition_format::newest;
    options.sizes.cached_jobs = std::array{0, 2, 100}.at(seed % 3);
    touring_world w{options, seed};
    tour_ledger tours;
    std::optional<broken_handlers> broken;
    for (int i = 0; i < 600; ++i)
      if (auto choice = w.random.below(100); choice < 5)
        tours.issue(w);
      else if (choice < 9)
        operate_at_random(w);
      else
        step_at_random(w, broken);
    broken.reset();
    end_faults(w);
    w.states.clear();
    w.service = [](auto&) { return effect_fate::succeeds; };
    for (int i = 0; i < 20 || !tours.is_answered() || w.growth().is_splitting();
         ++i)
      w.run_for(500ms);
    for (unsigned i = 0; i < ledger::keys; ++i)
      command_jobs(w, ledger::key_of(i), PendingCommand::ACTION_RESUME,
                   [](auto&) {});
    run_until_quiet(w, 600);
    std::map<std::string, Record> records;
    for (unsigned i = 0; i < ledger::keys; ++i) {
      records[ledger::key_of(i)] = w.record_of(ledger::key_of(i));
      REQUIRE(journal_records(w, ledger::key_of(i)) == 0);
    }
    ended += tours.audit(records);
  }
  CHECK(ended >= 5 * seeds.size());
}

TEST_CASE("jobs: no call leaves after a pause or drop [INV-JOB-3]",
          "[sim][entity]") {
  auto action =
      GENERATE(PendingCommand::ACTION_PAUSE, PendingCommand::ACTION_DROP);
  touring_world w;
  w.states[2] = receiver_state::stopped;
  REQUIRE(start_tours(w, w.office, two_stops(w), 20).get());
  w.run_seconds(1);
  CHECK(w.progress().waits_for() == "partition probe/2, which is not running");
  w.command(action);
  w.states.clear();
  w.run_seconds(70);
  CHECK(w.steps_of(w.first).size() == 20);
  CHECK(w.steps_of(w.second).empty());
  w.command(PendingCommand::ACTION_RESUME);
  run_until_quiet(w, 20);
  auto expected = action == PendingCommand::ACTION_PAUSE ? 20 : 0;
  CHECK(w.record_of(w.second).steps_size() == expected);
  CHECK(w.record_of(w.office).tours_size() == expected);
  CHECK(journal_records(w, w.office) == 0);
}

TEST_CASE("jobs: a receiver that takes no messages gets no further calls",
          "[sim][entity]") {
  touring_world w;
  w.set_writable(1, false);
  REQUIRE(start_tours(w, w.office, two_stops(w), 2).get());
  w.run_seconds(7);
  REQUIRE(start_tours(w, w.office, two_stops(w), 5).get());
  w.run_seconds(1);
  auto dropped = w.command(PendingCommand::ACTION_DROP).groups().at(0);
  CHECK(dropped.jobs() == 7);
  CHECK(dropped.calls_in_transit() == 2);
  w.set_writable(1, true);
  run_until_quiet(w);
  CHECK(w.steps_of(w.first).size() == 2);
  CHECK(w.steps_of(w.second).empty());
}

TEST_CASE("jobs: waiting ones take no memory and delay no other [INV-JOB-5]",
          "[sim][entity]") {
  touring_world w;
  w.states[2] = receiver_state::stopped;
  REQUIRE(start_tours(w, w.office, two_stops(w), 300).get());
  w.run_seconds(40);
  auto& host = w.host_of(w.office);
  CHECK(host.jobs().cached_runs() == 0);
  CHECK(host.data().window().empty());
  std::size_t written = 0;
  w.observer = [&](auto&, std::string_view entry) { written += entry.size(); };
  w.run_seconds(70);
  CHECK(written == 0);

  Tour healthy;
  add_stage(healthy, 3, {w.first});
  REQUIRE(start_tours(w, w.office, healthy).get());
  w.run_for(1ms);
  CHECK(w.record_of(w.office).tours_size() == 1);
  w.states.clear();
  run_until_quiet(w, 400);
  CHECK(w.record_of(w.second).steps_size() == 300);
}

TEST_CASE("jobs: a backlog of another key does not starve a woken one",
          "[sim][entity]") {
  touring_world w{{.sizes = tiny_limits}};
  w.hurry = 1; // each step has time for one unit of work
  troupe::entities::size_limits roomy;
  w.host_of(w.office).data().limits.backlog_bytes = roomy.backlog_bytes;
  w.host_of(w.office).data().limits.pending_bytes = roomy.pending_bytes;
  REQUIRE(start_tours(w, key_in(0, 1), Tour{}, 2000).get());
  REQUIRE(start_tours(w, w.office, two_stops(w)).get());
  for (int i = 0; i < 200; ++i)
    w.run_round(10ms);
  REQUIRE(w.host_of(w.office).data().jobs().count() > 1000);
  CHECK(w.record_of(w.office).tours_size() == 1);
}

TEST_CASE("jobs: a probe finds a lost call [INV-JOB-2]", "[sim][entity]") {
  auto form = GENERATE(Tour::Stage::CALLS, Tour::Stage::TRANSACTION);
  touring_world w;
  Tour tour;
  add_stage(tour, 1, {w.first}, form);
  w.states[1] = receiver_state::stopped;
  REQUIRE(start_tours(w, w.office, tour).get());
  w.states.clear();
  auto& window = w.host_of(w.office).data().window();
  while (window.empty())
    w.run_round(10ms);
  w.set_writable(0, false); // the reply stays with its sender
  w.run_seconds(1);
  REQUIRE(w.steps_of(w.first) == ids{1});
  REQUIRE(window.empty());
  w.lose_data(1);
  w.set_writable(0, true);
  run_until_quiet(w);
  auto office = w.record_of(w.office);
  CHECK(office.tours_size() == 1);
  if (form == Tour::Stage::CALLS)
    CHECK(w.steps_of(w.first) == ids{1});
  else
    CHECK_THAT(office.failures().at(0), has_text("has lost the call"));
}

TEST_CASE("jobs: a probe does not repeat a transaction that is held up",
          "[sim][entity]") {
  touring_world w;
  Tour tour;
  add_stage(tour, 1, {w.first, w.second}, Tour::Stage::TRANSACTION);
  auto last = w.first < w.second ? 2 : 1;
  w.set_writable(last, false);
  REQUIRE(start_tours(w, w.office, tour).get());
  w.run_seconds(100);
  CHECK(w.progress().waits_for() == "a reply");
  w.set_writable(last, true);
  run_until_quiet(w);
  CHECK(w.steps_of(w.first) == ids{1});
  CHECK(w.record_of(w.office).failures().empty());
}

TEST_CASE("jobs: the answer to an earlier attempt is ignored",
          "[sim][entity]") {
  using namespace troupe::entities;
  touring_world w;
  w.set_writable(1, false);
  REQUIRE(start_tours(w, w.office, two_stops(w)).get());
  auto& host = w.host_of(w.office);
  std::string_view bytes =
      host.data().window().entries().begin()->second->payload;
  batch_item call;
  REQUIRE(call.read(bytes));
  auto address = reply_address::from(call.idempotency_key);
  --address.attempt;
  host.jobs().receive(job_reply{address.text(), call_is_lost}.text());
  w.run_seconds(1);
  w.set_writable(1, true);
  run_until_quiet(w);
  CHECK(w.steps_of(w.first) == ids{1});
}

TEST_CASE("jobs: a replay that differs sends nothing [INV-JOB-4]",
          "[sim][entity]") {
  touring_world w;
  bool has_reply = GENERATE(true, false);
  w.set_writable(1, has_reply);
  w.states[2] = receiver_state::stopped;
  REQUIRE(start_tours(w, w.office, two_stops(w)).get());
  w.run_seconds(1);
  guide::key_suffix = "-new";
  w.states.clear();
  w.restart(0);
  w.set_writable(1, true);
  w.run_seconds(5);
  CHECK_THAT(w.progress().error(), has_text("differs from its journal"));
  CHECK(w.steps_of(w.first + "-new").empty());
  guide::key_suffix.clear();
  w.restart(0);
  run_until_quiet(w, 20);
  CHECK(w.steps_of(w.first) == ids{1});
  CHECK(w.steps_of(w.second) == ids{2});
}

TEST_CASE("jobs: one that cannot succeed fails", "[sim][entity]") {
  world_options options;
  options.sizes.job_failures = 5;
  options.sizes.journal_bytes = 10'000;
  touring_world w{options};
  auto tour = two_stops(w);
  std::string reason;
  SECTION("after many exceptions") {
    tour.mutable_stages(1)->mutable_step()->set_ending(Step::THROW);
    reason = "it has failed 5 times: probe.Step to 'probe' failed: a bug";
  }
  SECTION("at a deleted region") {
    w.states[2] = receiver_state::deleted;
    reason = "probe.Step to 'probe' failed: the region 'probe' was deleted";
  }
  SECTION("at a limit of its receiver") {
    tour.mutable_stages(1)->mutable_step()->set_ballast_bytes(2u << 20);
    reason = "probe.Step to 'probe' failed: probe.Record has";
  }
  SECTION("with too many entities in a transaction") {
    auto& wide = add_stage(tour, 3, {}, Tour::Stage::TRANSACTION);
    for (int i = 0; i < 17; ++i)
      wide.add_keys(std::to_string(i));
    reason = "the transaction has 17 entities";
  }
  SECTION("with too large a journal") {
    add_stage(tour, 3, std::vector<std::string>(600, w.first));
    reason = "its journal has";
  }
  REQUIRE(start_tours(w, w.office, tour).get());
  w.run_seconds(3);
  CHECK(w.is_quiet());
  CHECK_THAT(w.record_of(w.office).failures().at(0),
             has_text("given up: " + reason));
  CHECK(journal_records(w, w.office) == 0);
}

TEST_CASE("jobs: a call that has waited at its receiver is repeated soon",
          "[sim][entity]") {
  using namespace troupe::entities;
  touring_world w;
  w.set_writable(1, false);
  REQUIRE(start_tours(w, w.office, two_stops(w)).get());
  auto& host = w.host_of(w.office);
  auto& window = host.data().window().entries();
  for (int round = 0; round < 12; ++round) {
    REQUIRE(window.size() == 1);
    auto entry = host.sender().withdraw(window.begin()->first);
    batch_item call;
    std::string_view bytes = entry->payload;
    REQUIRE(call.read(bytes));
    host.jobs().receive(
        job_reply{call.idempotency_key, job_call_expired}.text());
    w.run_seconds(2);
  }
}

TEST_CASE("jobs: an operator can end their backoff", "[sim][entity]") {
  touring_world w;
  w.service = [](auto&) { return effect_fate::fails; };
  Tour tour;
  add_stage(tour, 1, {w.first}, Tour::Stage::CHOICE);
  REQUIRE(start_tours(w, w.office, tour).get());
  while (w.progress().waits_for() != "retry 10")
    w.run_seconds(1);
  w.service = [](auto&) { return effect_fate::succeeds; };
  w.entity_port().start(
      {.kind = troupe::entities::item_kind::control,
       .region = guide::name,
       .key = w.office,
       .type = troupe::entities::retry_type,
       .done = [](auto& result) { CHECK(result.code == troupe::errc::none); }});
  w.run_seconds(2);
  CHECK(w.record_of(w.office).tours_size() == 1);
}

TEST_CASE("jobs: an outage never gives one up", "[sim][entity]") {
  world_options options;
  options.sizes.job_failures = 2;
  touring_world w{options};
  w.service = [](auto&) { return effect_fate::fails; };
  Tour tour;
  add_stage(tour, 1, {w.first}, Tour::Stage::CHOICE);
  REQUIRE(start_tours(w, w.office, tour).get());
  w.run_seconds(10);
  CHECK_THAT(w.progress().error(), has_text("injected"));
  w.stall(48h);
  w.service = [](auto&) { return effect_fate::succeeds; };
  run_until_quiet(w);
  CHECK(w.steps_of(w.first) == ids{1});
}

TEST_CASE("jobs: their transactions leave half of the holds to callers",
          "[sim][entity]") {
  world_options options;
  options.sizes.hold_bytes = 20'000;
  touring_world w{options};
  w.set_writable(2, false);
  for (unsigned i = 0; i < 30; ++i) {
    Tour tour;
    auto held = key_in(1, i), later = key_in(2);
    for (unsigned n = 1; later < held; ++n)
      later = key_in(2, n);
    add_stage(tour, i + 1, {held, later}, Tour::Stage::TRANSACTION);
    REQUIRE(start_tours(w, w.office, tour).get());
  }
  w.run_seconds(1);
  auto bytes = w.host_of(w.first).data().holds().bytes();
  CHECK(bytes >= 10'000);
  CHECK(bytes < 12'000);
  w.set_writable(2, true);
  run_until_quiet(w);
  CHECK(w.record_of(w.office).tours_size() == 30);
  CHECK(w.record_of(w.office).failures().empty());
}

} // namespace probe
