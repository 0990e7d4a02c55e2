#pragma once

#include <functional>
#include <mutex>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/health/conditions.hpp>

namespace troupe::health {

enum class scope : std::uint8_t {
  /// Every node derives these from its map. Most pass within moments, so only
  /// lasting ones are logged.
  cluster,
  /// Only this node's `health` shows these.
  local,
  /// Other nodes ask for these, so each text names this node.
  node,
};

/// The conditions that hold now, as one node sees them. `health` and the
/// metrics read the table, and it writes its changes to the log.
///
/// In:      the latest findings of each check, which also bound its size.
/// Out:     a line when a condition begins and ends, and one a minute while it
///          is urgent or its text changes. Lines over `lines_max` in
///          `quiet_time` wait for their turn.
/// Threads: any.
class condition_table {
public:
  using log_sink = std::function<void(severity, const std::string& line)>;
  /// A condition is logged at most this often, and one of the cluster only
  /// after this time.
  static constexpr boot_time quiet_time = std::chrono::seconds{10};
  static constexpr std::size_t lines_max = 20; // for each scope

  condition_table(std::function<boot_time()> clock, log_sink log)
      : clock_(std::move(clock)), log_(std::move(log)) {}

  /// Sets these conditions, and clears all others of the check.
  void set(std::string_view check, problems found, scope where = scope::node);
  /// The same for a past event, which the table clears by itself.
  void set_for(boot_time span, std::string_view check, problem found);
  /// Writes the lines that have become due.
  void tick();

  /// By severity, then by the name of the check; only those of this scope, if
  /// one is given.
  problems all(std::optional<scope> only = {}) const;

private:
  struct findings {
    problems found;
    scope where;
    boot_time checked;
    boot_time until = boot_time::max();
  };
  /// Repeats have a budget of their own, so that they delay no news.
  using line_budget = std::optional<scope>;
  struct history {
    std::optional<boot_time> since = {}; // empty: it has been cleared
    std::optional<boot_time> logged = {};
    std::string what = {}; // as logged
    bool holds = false;
    bool needs_end = false; // the log shows it as a current problem
  };

  void log_changes();
  void log_current(boot_time now, const problem& one, const findings& check);
  bool may_log(boot_time now, line_budget budget);

  const std::function<boot_time()> clock_;
  const log_sink log_;
  mutable std::mutex mutex_; // guards the rest
  std::map<std::string, findings> checks_;
  by_name<history> histories_; // by identifier and subject
  std::map<line_budget, std::size_t> lines_;
  boot_time lines_since_{};
};

} // namespace troupe::health
