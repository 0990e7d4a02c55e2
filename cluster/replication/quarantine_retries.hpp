#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe::replication {

/// Tracks this node's in-sync replicas of partitions that are quarantined as
/// unreadable. Retries their start here, with backoff, once the local replica
/// is readable.
///
/// Threads: none of its own.
class quarantine_retries {
public:
  void learn(partition_key key, const assignment& assigned, node_id self) {
    bool is_in_sync = assigned.replicas && assigned.replicas->has(self);
    if (is_in_sync && assigned.quarantined && assigned.was_unreadable())
      retries_[key].is_waiting = true;
    else if (!is_in_sync || assigned.stage == stage::running)
      retries_.erase(key);
    else if (auto found = retries_.find(key); found != retries_.end())
      found->second.is_waiting = found->second.offered = false;
  }
  void forget(region_id deleted) {
    std::erase_if(retries_,
                  [&](auto& one) { return one.first.region == deleted; });
  }

  /// The partitions to move here now. `offer` returns false if one cannot start
  /// here. Otherwise it informs the leader, a second ahead of the move.
  std::vector<partition_key>
  take_due(boot_time now, const std::function<bool(partition_key)>& offer) {
    constexpr std::size_t batch_max = 1024;
    std::vector<partition_key> out;
    if (now < next_check_)
      return out;
    next_check_ = now + std::chrono::seconds{1};
    for (auto& [key, one] : retries_) {
      if (!one.is_waiting || now < one.due_at || out.size() == batch_max)
        continue;
      if (!std::exchange(one.offered, false)) {
        one.offered = offer(key);
        continue;
      }
      one.due_at = now + one.pause;
      one.pause = std::min<boot_time>(2 * one.pause, std::chrono::hours{1});
      out.push_back(key);
    }
    return out;
  }

private:
  struct retry {
    bool is_waiting = false; // false during an attempt
    bool offered = false;
    boot_time due_at{0};
    boot_time pause = std::chrono::seconds{5};
  };

  std::map<partition_key, retry> retries_;
  boot_time next_check_{0};
};

} // namespace troupe::replication
