#include <test/sim/seeds.hpp>

#include "bad_day.hpp"

namespace firm {

// Each seed begins with the next action, so that few seeds meet all pairs.
static bad_day::plan plan_for(std::uint64_t seed,
                              const std::vector<work_kind>& kinds) {
  troupe::raft::random_engine random{seed};
  bad_day::plan plan{{}, {static_cast<action>(seed % action_names.size())}};
  for (auto kind : kinds)
    if (seed <= 2 * action_names.size() || random.below(4) > 0)
      plan.kinds.push_back(kind);
  for (auto more = 1 + random.below(2); more > 0; --more)
    plan.actions.push_back(
        static_cast<action>(random.below(action_names.size())));
  plan.crashes = random.below(3) > 0;
  plan.time_goes_back = random.below(3) == 0;
  return plan;
}

/// What the oracles find; empty: nothing.
static std::string fault_in(std::uint64_t seed, bad_day::plan plan,
                            pair_set& met) try {
  bad_day{seed, std::move(plan)}.run(met);
  return {};
} catch (const violation& found) {
  return found.what();
}

static std::string fault_in(std::uint64_t seed, bad_day::plan plan) {
  pair_set unused;
  return fault_in(seed, std::move(plan), unused);
}

TEST_CASE("operator: pending work survives every action", "[sim][operator]") {
  using enum work_kind;
  const std::vector kinds{message, timer,     effect, job,         transaction,
                          mirror,  migration, split,  subscription};
  pair_set met;
  auto seeds = troupe::test::seeds_of(500, 100);
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto plan = plan_for(seed, kinds);
    std::string actions;
    for (auto one : plan.actions)
      actions.append(action_names[static_cast<int>(one)]) += ' ';
    CAPTURE(actions);
    has_object_ledgers = seed % 3 == 2;
    CHECK(fault_in(seed, plan, met) == "");
    has_object_ledgers = false;
  }
  for (auto kind : kinds)
    for (std::size_t i = 0; i < action_names.size() && seeds.size() >= 20;
         ++i) {
      INFO(work_names[static_cast<int>(kind)] << " has never met "
                                              << action_names[i]);
      CHECK(met.contains({kind, static_cast<action>(i)}));
    }
}

TEST_CASE("operator: a resumption after a restore reaches the child of a split",
          "[sim][operator]") {
  auto seed = GENERATE(1, 2, 3);
  CHECK(fault_in(seed, {.kinds = {work_kind::timer, work_kind::split},
                        .actions = {action::restore},
                        .resumes_restored_work = true})
        == "");
}

TEST_CASE("operator: a brief jump of the time repeats no call of a job",
          "[sim][operator]") {
  auto seed = GENERATE(1, 2, 3);
  CHECK(fault_in(seed, {.kinds = {work_kind::job},
                        .actions = {action::clock_jump},
                        .crashes = false,
                        .job_obstacle = obstacle::account_stops,
                        .job_form = Order::DIRECT,
                        .time_returns = true})
        == "");
}

TEST_CASE("operator: a restore takes the cut that was meant, despite jumps of "
          "the time",
          "[sim][operator]") {
  using enum action;
  auto actions = GENERATE(std::vector{back_up, clock_jump},
                          std::vector{clock_jump, back_up, clock_jump});
  CHECK(fault_in(1, {.kinds = {work_kind::message},
                     .actions = actions,
                     .crashes = false,
                     .time_returns = true,
                     .time_goes_back = GENERATE(false, true)})
        == "");
}

TEST_CASE("operator: an earlier release backs up and restores a region that it "
          "does not host",
          "[sim][operator]") {
  CHECK(fault_in(GENERATE(1, 2, 3),
                 {.kinds = {work_kind::message, work_kind::job},
                  .actions = {action::roll_back, action::restore}})
        == "");
}

static bad_day::plan
job_plan(std::vector<action> actions, bool crashes, obstacle waits_for,
         Order::Form form, std::uint32_t map_level = troupe::map_level_newest) {
  return {.kinds = {work_kind::job},
          .actions = std::move(actions),
          .crashes = crashes,
          .job_obstacle = waits_for,
          .job_form = form,
          .map_level = map_level};
}

TEST_CASE("operator: a node that restarts knows that a region was deleted",
          "[sim][operator]") {
  auto seed = GENERATE(45u, 145u);
  using enum work_kind;
  CHECK(fault_in(seed, plan_for(seed, {message, timer, effect, job, transaction,
                                       mirror, migration, split}))
        == "");
}

TEST_CASE("operator: a restored cluster knows that a region was deleted",
          "[sim][operator]") {
  CHECK(fault_in(1, {.kinds = {work_kind::message},
                     .actions = {action::delete_region, action::restore}})
        == "");
}

TEST_CASE("operator: waiting jobs stop no others", "[sim][operator]") {
  auto plan = job_plan({}, false, obstacle::ledger_stops, Order::PLAIN);
  plan.floods = true;
  CHECK(fault_in(1, plan) == "");
}

TEST_CASE("operator: jobs obey commands, also during an upgrade",
          "[sim][operator]") {
  auto what = GENERATE(action::pause, action::drop, action::compact);
  auto plan = job_plan({what}, what == action::compact, obstacle::ledger_stops,
                       Order::SETTLES, GENERATE(16, 17));
  plan.finishes_upgrade = plan.map_level == 16 && GENERATE(false, true);
  CHECK(fault_in(1, plan) == "");
}

TEST_CASE(
    "operator: a job's journal outlasts crashes, restores and compactions",
    "[sim][operator]") {
  using enum obstacle;
  auto plan =
      GENERATE(job_plan({}, true, ledger_stops, Order::PICKS),
               job_plan({action::restore}, false, broken_code, Order::PLAIN),
               job_plan({action::compact}, true, ledger_stops, Order::SETTLES));
  CHECK(fault_in(1, plan) == "");
}

} // namespace firm
