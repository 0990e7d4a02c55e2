#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe::keep {

/// Which nodes' disks have been much slower than the fastest for a while: ten
/// times for ten seconds. One that has written nothing for as long is not.
class disk_paces {
public:
  /// The node's disk took so long for what it was given at once.
  void wrote(node_id node, boot_time took) {
    auto& one = all_[node];
    auto& mean = one.mean;
    // The first ones also make files.
    mean = mean == boot_time{0} ? took
           : one.seen < some    ? std::min(mean, took)
                                : mean + (took - mean) / 16;
    one.seen += one.seen < settled;
    one.writes += one.slow || took > nobody_waits; // one stall lasts in a mean
    one.heard = boot_time{0};
  }

  /// True: some disk is slow.
  bool look(boot_time now) {
    bool any = false;
    for (auto& [node, one] : all_)
      if (one.heard == boot_time{0})
        one.heard = now;
    std::erase_if(
        all_, [&](auto& one) { return now - one.second.heard > long_enough; });
    boot_time fastest = std::chrono::hours{1};
    for (auto& [node, one] : all_)
      if (one.seen == settled)
        fastest = std::min(fastest, one.mean);
    for (auto& [node, one] : all_) {
      // It counts as slow until it is far from it.
      auto limit = one.slow ? 5 * fastest : 10 * fastest;
      bool slow = one.mean > std::max(limit, nobody_waits);
      if (slow == one.slow || one.since == boot_time{0}) {
        one.since = now;
        one.writes = 0;
      } else if (now - one.since >= long_enough && one.writes >= some) {
        one.slow = slow;
      }
      any = any || one.slow;
    }
    return any;
  }

  bool is_slow(node_id node) const {
    auto found = all_.find(node);
    return found != all_.end() && found->second.slow;
  }
  std::vector<node_id> slow() const {
    std::vector<node_id> out;
    for (auto& [node, one] : all_)
      if (one.slow)
        out.push_back(node);
    return out;
  }
  void forget(node_id node) { all_.erase(node); }

private:
  static constexpr boot_time nobody_waits = std::chrono::milliseconds{5};
  static constexpr boot_time long_enough = std::chrono::seconds{10};
  static constexpr int some = 16;          // one of them says nothing
  static constexpr int settled = 2 * some; // a mean, no longer the best one

  struct pace {
    boot_time mean{0};  // of the last writes
    bool slow = false;  // said
    boot_time since{0}; // that it was as said, last; zero: never looked at
    boot_time heard{0}; // of a write, last; zero: since the last look
    int writes = 0;     // since then, that speak for a change
    int seen = 0;       // of the first ones
  };
  std::map<node_id, pace> all_;
};

} // namespace troupe::keep
