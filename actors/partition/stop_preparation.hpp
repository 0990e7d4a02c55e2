#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include <troupe/cluster/turn/turn_table.hpp>

namespace troupe {

class partition_runtime;

/// The first phase of a stop, in which the partition serves until none of its
/// handlers waits.
///
/// Invariants: [INV-TURN-7] in cluster/turn/README.md.
/// Threads:    the partition's.
class stop_preparation {
public:
  stop_preparation(partition_runtime& self, turn_table& table)
      : self_(self), table_(table) {}

  /// The partitions that stop together share `group`, and hold it while their
  /// handlers wait. Its end reports them all as quiet.
  void begin(log_index version, bool is_restart, std::shared_ptr<void> group);
  void cancel();
  /// The second phase begins, also if there was no first.
  void close();
  /// The stop has waited for `stop_deadline` already, and in vain.
  bool is_overdue() const { return stop_ && stop_->is_overdue && !is_quiet(); }
  /// Reports the handlers that the end of the actor cuts short.
  void report_ended() const;

  bool awaits_promises() const;
  /// The highest map version at which the stop's own chains may have begun.
  log_index begun_up_to() const {
    return log_index{(stop_ ? stop_->version.value : 0) - 1};
  }
  /// Call it before a message with a chain may start.
  void expect_callback();
  /// Call it after each message.
  void update();
  void tick(boot_time now);

private:
  struct state {
    log_index version;
    boot_time since;
    bool is_restart;
    std::weak_ptr<void> group{};
    std::shared_ptr<void> hold{};
    bool is_overdue = false;
    bool has_old_promises = true; // it has owed some ever since it began
  };

  bool is_quiet() const;
  bool owes_promises() const;
  std::optional<turn_table::key_report> longest_wait() const;

  partition_runtime& self_;
  turn_table& table_;
  std::optional<state> stop_;
};

} // namespace troupe
