#pragma once

#include "audience.hpp"
#include "follower.hpp"
#include "workload.hpp"

namespace firm {

enum class action {
  pause,
  drop,
  skip,
  suspend,
  compact,
  delete_region,
  back_up, // and restore that backup after the other actions
  restore, // on the next day
  roll_back,
  clock_jump,
  change_job,
  lose_rows // the mirror's destination goes back
};
inline constexpr std::array action_names{
    "pause",     "drop",          "skip",       "suspend",
    "compact",   "delete_region", "back_up",    "restore",
    "roll_back", "clock_jump",    "change_job", "lose_rows"};

using pair_set = std::set<std::pair<work_kind, action>>;

/// One run: work stalls, the operator acts, an owner crashes, and the operator
/// applies only the remedies for what `health` reports. README.md lists the
/// oracles, which throw `violation`.
class bad_day {
public:
  struct plan {
    std::vector<work_kind> kinds;
    std::vector<action> actions;
    bool crashes = true;
    /// Without these, the seed chooses.
    std::optional<obstacle> job_obstacle{};
    std::optional<Order::Form> job_form{};
    std::optional<bool> resumes_restored_work{}; // at once, after a hold
    std::optional<bool> time_returns{};          // after its jump
    bool time_goes_back = false; // at its jump, which then returns
    /// Further jobs wait, more than the outbox window takes.
    bool floods = false;
    std::uint32_t map_level = troupe::map_level_newest;
    bool finishes_upgrade = false; // once the work has stalled
  };

  bad_day(std::uint64_t seed, plan what);
  ~bad_day();

  /// Adds each kind of work that was pending during an action.
  void run(pair_set& met);

private:
  // bad_day.cpp
  void stall_work();
  void crash_an_owner();
  void check_commands();
  void check_isolation();
  void check_mirror();
  void check_reports();
  void apply_remedies();
  void remedy(const std::string& condition, const std::string& text);
  std::vector<const piece*> unfinished();

  // actions.cpp
  void act(action what);
  void command_pending(proto::PendingCommand::Action command);
  void resume_work();
  void skip();
  /// False if the command reports that erased data may remain.
  bool compact();
  void delete_coupons();
  void back_up();
  void restore(std::chrono::milliseconds downtime);
  void jump_clocks();
  void lose_rows();
  void abort_transactions(const std::function<bool(const piece&)>& which);

  template <class T>
  T any_of(std::initializer_list<T> all) {
    return all.begin()[random_.below(all.size())];
  }
  bool has(work_kind kind) const {
    return std::ranges::count(plan_.kinds, kind) > 0;
  }

  std::uint64_t seed_;
  plan plan_;
  troupe::raft::random_engine random_{seed_};
  std::optional<deployment> site_{std::in_place, seed_, plan_.map_level};
  std::optional<audience> audience_;
  workload work_;
  follower follower_;
  std::optional<std::pair<backup, workload>> saved_;
  bool has_pauses_ = false;
  bool needs_take_over_ = false; // after a restore with held work
};

} // namespace firm
