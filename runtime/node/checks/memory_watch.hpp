#pragma once

#include <string>
#include <vector>

#include <troupe/cluster/node/node_core.hpp>
#include <troupe/runtime/health/condition_table.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// Compares the process's resident memory with its limit, and reports a
/// shortage on this node or, at the leader, in the cluster.
///
/// Threads: the coordinator's, unless noted.
class memory_watch {
public:
  memory_watch(metrics::registry& metrics, health::condition_table& table);

  void measure(node_core& core);
  /// Every few seconds, on a thread that may block.
  void refresh();
  /// On any thread. 0: there is none.
  std::uint64_t limit() const {
    return static_cast<std::uint64_t>(limit_gauge_.value());
  }

private:
  void report(const node_core& core);

  health::condition_table& table_;
  metrics::gauge& limit_gauge_;
  std::atomic<std::uint64_t> control_group_limit_{0};
  std::atomic<bool> is_near_limit_{false};
  boot_time next_report_{0};
};

} // namespace troupe
