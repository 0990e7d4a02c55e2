// Releases that change a job while it runs.
#include <test/sim/seeds.hpp>

#include "random_faults.hpp"
#include "tours.hpp"

namespace probe {

namespace {

using troupe::entities::receiver_state;
using troupe::proto::PendingCommand;
using troupe::test::has_text;

struct planned_call {
  unsigned partition;
  std::uint64_t payload;
  Tour::Stage::Form form = Tour::Stage::CALLS;
};
using script = std::vector<planned_call>;

Tour tour_of(const script& calls) {
  Tour tour;
  for (auto [partition, payload, form] : calls)
    add_stage(tour, payload, {key_in(partition)}, form);
  return tour;
}

std::vector<script> small_edits_of(const script& calls) {
  std::vector<script> all;
  for (std::ptrdiff_t at = 0; at <= std::ssize(calls); ++at) {
    auto edited = [&] { return all.emplace_back(calls).begin() + at; };
    for (planned_call added : {planned_call{1, 9},
                               {2, 9},
                               {1, 9, Tour::Stage::TRANSACTION},
                               {1, 9, Tour::Stage::CHOICE},
                               calls[0]}) {
      auto place = edited();
      all.back().insert(place, added);
    }
    if (at == std::ssize(calls))
      break;
    auto removed = edited();
    all.back().erase(removed);
    edited()->payload += 10;
    auto moved = edited();
    moved->partition = 3 - moved->partition;
    if (at > 0) {
      auto second = edited();
      std::iter_swap(second, second - 1);
    }
  }
  return all;
}

enum class job_wait { reply, stopped_partition, retry, effect, pause };

struct changing_world : touring_world {
  changing_world() {
    hurry = 1000;
    service = [this](auto& effect) {
      // The other system answers a repeated id with its first reply.
      REQUIRE(effects.emplace(effect.id, effect.payload).first->second
              == effect.payload);
      return fate;
    };
  }
  ~changing_world() override { steps_throw = false; }

  void release(std::uint32_t number, const script& calls) {
    executable = number;
    guide::other_tour = tour_of(calls);
    deploy(recorder_with_tours());
  }
  std::optional<troupe::entities::job_state> job() {
    auto& data = host_of(office).data();
    for (auto& jobs : data.queues().list({}, {}, 100))
      if (jobs.id.kind == troupe::entities::queue_kind::external)
        return data.jobs().find({office, data.queues().read(jobs, 1)[0].name});
    return std::nullopt;
  }
  bool is_stalled() {
    auto found = job();
    return found && found->error.contains("differs from its journal");
  }
  void settle() {
    for (int i = 0; i < 600 && job() && !is_stalled(); ++i)
      run_for(20ms);
    run_for(20ms);
  }

  /// Starts a job, which waits like this after so many replies.
  void start_until(std::uint64_t replies, job_wait how) {
    command(PendingCommand::ACTION_PAUSE);
    REQUIRE(start_tours(*this, office, {}).get());
    if (replies > 0) {
      command(PendingCommand::ACTION_RESUME);
      while (job() && job()->finished < replies)
        run_round(1ms);
    }
    if (how == job_wait::stopped_partition)
      states = {{1, receiver_state::stopped}, {2, receiver_state::stopped}};
    steps_throw = how == job_wait::retry;
    if (how == job_wait::effect)
      fate = effect_fate::hangs;
    for (unsigned partition : {1, 2})
      set_writable(partition, how != job_wait::reply);
    command(how == job_wait::pause ? PendingCommand::ACTION_PAUSE
                                   : PendingCommand::ACTION_RESUME);
    run_for(50ms);
  }
  void end_wait() {
    states.clear();
    steps_throw = false;
    fate = effect_fate::succeeds;
    for (unsigned partition : {1, 2})
      set_writable(partition, true);
    command(PendingCommand::ACTION_RESUME);
    settle();
  }

  void check_ran(const script& calls) {
    REQUIRE_FALSE(job());
    CHECK(record_of(office).failures().empty());
    for (unsigned partition : {1, 2}) {
      ids expected;
      for (auto& one : calls)
        if (one.partition == partition)
          expected.push_back(one.payload);
      REQUIRE(steps_of(key_in(partition)) == expected);
    }
  }

  effect_fate fate = effect_fate::succeeds;
  std::map<std::string, std::string> effects; // payloads by id
};

struct rollout {
  script before;
  script after;
  std::uint64_t replies;
  job_wait how;
};

std::vector<rollout> all_rollouts() {
  std::vector<rollout> all;
  for (const script& base : {script{{1, 1}, {1, 2}, {2, 3}},
                             script{{1, 1, Tour::Stage::TRANSACTION},
                                    {2, 2, Tour::Stage::CHOICE},
                                    {1, 3, Tour::Stage::PROCEDURES}}})
    for (auto& edited : small_edits_of(base))
      for (std::uint64_t replies = 0; replies <= 4; ++replies)
        for (int how = 0; how <= static_cast<int>(job_wait::pause); ++how) {
          all.push_back({base, edited, replies, static_cast<job_wait>(how)});
          all.push_back({edited, base, replies, static_cast<job_wait>(how)});
        }
  return all;
}

} // namespace

TEST_CASE("jobs: after any small edit, one ends as one release would, or "
          "stalls until a rollback [INV-JOB-6]",
          "[sim][entity]") {
  auto all = all_rollouts();
  std::size_t stalls = 0, adoptions = 0;
  auto seeds = troupe::test::slow_seeds_of(all.size(), 0);
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto& [before, after, replies, how] = all[seed * 7919 % all.size()];
    changing_world w;
    w.release(1, before);
    w.start_until(replies, how);
    if (!w.job())
      continue;
    w.release(2, after);
    w.end_wait();
    if (!w.is_stalled()) {
      ++adoptions;
      w.check_ran(after);
      continue;
    }
    ++stalls;
    w.release(1, before);
    run_until_quiet(w, 100);
    w.check_ran(before);
  }
  CHECK((seeds.size() < 20 || std::min(stalls, adoptions) > seeds.size() / 20));
}

TEST_CASE("jobs: the call that one waits for counts, even without a new "
          "executable [INV-JOB-6]",
          "[sim][entity]") {
  auto [executable, how] = GENERATE(std::pair{1u, job_wait::stopped_partition},
                                    std::pair{1u, job_wait::retry},
                                    std::pair{0u, job_wait::stopped_partition});
  const script pays{{1, 100}, {2, 100}};
  changing_world w;
  w.release(executable, pays);
  w.start_until(0, job_wait::pause);
  w.set_writable(2, how != job_wait::retry);
  w.states = {{2, how == job_wait::retry ? receiver_state::running
                                         : receiver_state::stopped}};
  w.command(PendingCommand::ACTION_RESUME);
  w.run_seconds(1);
  steps_throw = how == job_wait::retry;
  w.set_writable(2, true);
  w.run_seconds(1);
  w.release(1, {{1, 5}, {1, 100}, {2, 105}});
  w.end_wait();
  REQUIRE(w.is_stalled());
  CHECK(w.steps_of(w.first) == ids{100});
  w.release(1, pays);
  run_until_quiet(w, 100);
  w.check_ran(pays);
}

TEST_CASE("jobs: payloads may differ under one executable, or if an operator "
          "accepts that",
          "[sim][entity]") {
  auto executable = GENERATE(1u, 2u);
  changing_world w;
  w.release(1, {{1, 1}, {2, 2}, {1, 3}});
  w.start_until(1, job_wait::stopped_partition);
  CHECK(w.command(PendingCommand::ACTION_ACCEPT_CHANGES).groups().empty());
  w.release(executable, {{1, 11}, {2, 2}, {1, 13}});
  w.end_wait();
  REQUIRE(w.is_stalled() == (executable == 2));
  if (w.is_stalled()) {
    CHECK_THAT(w.progress().error(), has_text("another payload"));
    CHECK(w.command(PendingCommand::ACTION_ACCEPT_CHANGES).groups(0).jobs()
          == 1);
  }
  run_until_quiet(w, 20);
  w.check_ran({{1, 1}, {2, 2}, {1, 13}});
}

TEST_CASE("jobs: an operator accepts one kind of change at a time",
          "[sim][entity]") {
  changing_world w;
  w.release(1, {{1, 100}, {2, 1, Tour::Stage::CHOICE}});
  w.start_until(1, job_wait::effect);
  w.release(2, {{1, 5}, {1, 100}, {2, 105}});
  w.end_wait();
  for (auto difference : {"another payload", "has probe.Work"}) {
    CHECK_THAT(w.progress().error(), has_text(difference));
    CHECK(w.steps_of(w.first) == ids{100});
    w.command(PendingCommand::ACTION_ACCEPT_CHANGES);
    w.run_seconds(1);
  }
  w.check_ran({{1, 100}, {1, 100}, {2, 105}});
}

TEST_CASE("jobs: a failed call counts while earlier ones cannot be compared",
          "[sim][entity]") {
  changing_world w;
  w.states[2] = receiver_state::stopped;
  w.release(0, {{1, 100}, {2, 100}});
  REQUIRE(start_tours(w, w.office, {}).get());
  w.run_seconds(1);
  w.release(1, {{1, 100}, {2, 100}});
  steps_throw = true;
  w.states.clear();
  w.run_seconds(1);
  w.release(2, {{1, 5}, {1, 100}, {2, 105}});
  w.end_wait();
  CHECK(w.is_stalled());
}

TEST_CASE("jobs: no operator can accept a replay that lacks a finished call",
          "[sim][entity]") {
  changing_world w;
  w.release(1, {{1, 1}, {2, 2}, {2, 3}});
  w.start_until(1, job_wait::stopped_partition);
  w.release(2, {{2, 2}, {2, 3}});
  w.end_wait();
  CHECK(w.command(PendingCommand::ACTION_ACCEPT_CHANGES).groups().empty());
  w.run_seconds(5);
  CHECK(w.is_stalled());
}

TEST_CASE("jobs: a new release may correct a call that has failed",
          "[sim][entity]") {
  changing_world w;
  w.release(1, {{1, 1}});
  w.start_until(0, job_wait::retry);
  w.release(2, {{2, 2}});
  w.end_wait();
  w.check_ran({{2, 2}});
}

} // namespace probe
