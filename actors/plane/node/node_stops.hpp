#pragma once

#include <atomic>

#include <troupe/cluster/handoff/route.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// What a node's partitions need to know about its restart or its stop.
///
/// Threads: any.
class node_stops {
public:
  void follow_map(log_index version, bool restarts, bool rests) {
    map_version_ = version;
    restarts_ = restarts || rests;
    cluster_rests_ = rests;
  }
  /// The map whose stops this node's partitions have been told about.
  log_index map_version() const { return map_version_; }
  /// This node is to restart, alone or because the whole cluster stops.
  bool restarts() const { return restarts_; }
  bool cluster_rests() const { return cluster_rests_; }
  /// The partition will not serve again before the process of `self` has ended.
  bool blocks(const route& to, node_id self) const {
    return to.awaits_restart && restarts()
           && (to.owner == self || cluster_rests());
  }

  /// The node must stop within this time. After a third of it, partitions wait
  /// neither for children nor for the requests of their hooks.
  void leaves_within(boot_time now, boot_time limit) {
    hurries_from_ = now + limit / 3;
  }
  bool hurries(boot_time now) const { return now >= hurries_from_.load(); }

  /// The partitions of a restart wait for one that has an older handler.
  std::atomic<boot_time> restart_is_delayed_until{};

private:
  std::atomic<log_index> map_version_{};
  std::atomic<boot_time> hurries_from_{boot_time::max()};
  std::atomic<bool> restarts_{false};
  std::atomic<bool> cluster_rests_{false};
};

} // namespace troupe
