#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe::replication {

/// Detects disks that have been ten times slower than the fastest for ten
/// seconds. A disk without a write for ten seconds is not considered slow.
class slow_disk_detector {
public:
  /// Records the duration of one batch write.
  void add_write_time(node_id node, boot_time duration) {
    auto& disk = disks_[node];
    auto& mean = disk.mean;
    // The first writes also create files, so take their minimum.
    mean = mean == boot_time{0}         ? duration
           : disk.samples < samples_min ? std::min(mean, duration)
                                        : mean + (duration - mean) / 16;
    disk.samples += disk.samples < warm_samples;
    disk.writes += disk.slow || duration > negligible_time; // ignore one stall
    disk.sampled_at = boot_time{0};
  }

  /// Returns whether any disk is slow.
  bool update(boot_time now) {
    bool any = false;
    for (auto& [node, disk] : disks_)
      if (disk.sampled_at == boot_time{0})
        disk.sampled_at = now;
    std::erase_if(disks_, [&](auto& disk) {
      return now - disk.second.sampled_at > window;
    });
    boot_time fastest = std::chrono::hours{1};
    for (auto& [node, disk] : disks_)
      if (disk.samples == warm_samples)
        fastest = std::min(fastest, disk.mean);
    for (auto& [node, disk] : disks_) {
      // Hysteresis: a slow disk must recover well below the threshold.
      auto limit = disk.slow ? 5 * fastest : 10 * fastest;
      bool slow = disk.mean > std::max(limit, negligible_time);
      if (slow == disk.slow || disk.since == boot_time{0}) {
        disk.since = now;
        disk.writes = 0;
      } else if (now - disk.since >= window && disk.writes >= samples_min) {
        disk.slow = slow;
      }
      any = any || disk.slow;
    }
    return any;
  }

  bool is_slow(node_id node) const {
    auto found = disks_.find(node);
    return found != disks_.end() && found->second.slow;
  }
  std::vector<node_id> slow() const {
    std::vector<node_id> out;
    for (auto& [node, disk] : disks_)
      if (disk.slow)
        out.push_back(node);
    return out;
  }
  void forget(node_id node) { disks_.erase(node); }

private:
  static constexpr boot_time negligible_time = std::chrono::milliseconds{5};
  static constexpr boot_time window = std::chrono::seconds{10};
  static constexpr int samples_min = 16; // one sample proves nothing
  static constexpr int warm_samples = 2 * samples_min; // `mean` is a true mean

  struct disk_state {
    boot_time mean{0};       // of recent writes
    bool slow = false;       // the reported verdict
    boot_time since{0};      // when `mean` last agreed with `slow`; 0: never
    boot_time sampled_at{0}; // 0: after the last `update`
    int writes = 0;          // evidence for a change, after `since`
    int samples = 0;         // saturates at `warm_samples`
  };
  std::map<node_id, disk_state> disks_;
};

} // namespace troupe::replication
