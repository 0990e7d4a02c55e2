#pragma once

#include <algorithm>
#include <map>

#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Members whose Raft log stalls while the leader's grows, because their disk
/// hangs or appends do not reach them. Their lease renewals no longer take
/// effect [INV-LEASE-2], so their heartbeats are ignored.
///
/// Threads: none of its own.
class stalled_logs {
public:
  explicit stalled_logs(const cluster_settings& settings)
      : timeout_(settings.lease) {}

  /// `matched` is the end of the member's log. `snapshot_at` is the last time
  /// that a snapshot transfer to it made progress.
  void update(boot_time now, node_id member, log_index matched,
              log_index committed, boot_time snapshot_at) {
    auto& one = members_[member];
    if (matched >= committed)
      one.stalled_since = boot_time::max();
    else if (matched > one.matched || one.stalled_since == boot_time::max())
      one.stalled_since = now;
    else
      one.stalled_since = std::max(one.stalled_since, snapshot_at);
    one.matched = matched;
    one.seen_at = now;
  }

  bool is_stalled(node_id member, boot_time now) const {
    auto i = members_.find(member);
    return i != members_.end() && i->second.stalled_since < now
           && now - i->second.stalled_since > timeout_;
  }

  /// Drops nodes not updated at `now`: former members, which may ask to rejoin.
  void forget_others(boot_time now) {
    std::erase_if(members_, [&](auto& kv) { return kv.second.seen_at != now; });
  }
  void clear() { members_.clear(); }

private:
  struct progress {
    log_index matched;
    boot_time seen_at{0};
    boot_time stalled_since = boot_time::max(); // max: caught up
  };

  boot_time timeout_;
  std::map<node_id, progress> members_;
};

} // namespace troupe
