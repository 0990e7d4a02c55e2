#pragma once

#include <optional>

#include <troupe/cluster/node/node_core.hpp>
#include <troupe/runtime/health/condition_table.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

/// Reports a wall clock that disagrees with the cluster time, and jumps of the
/// cluster time itself.
///
/// Threads: the coordinator's.
class clock_watch {
public:
  clock_watch(metrics::registry& metrics, health::condition_table& table);

  void check(const node_core& core, boot_time now);

private:
  void check_skew(const std::string& node, clock_offset skew, boot_time now);

  health::condition_table& table_;
  metrics::gauge& skew_;
  metrics::counter& faults_;
  std::optional<clock_offset> last_offset_;
  /// A node learns a moment later that the other clocks have jumped too.
  boot_time agreed_at_{};
  clock_offset reported_skew_{}; // zero: none
};

} // namespace troupe
