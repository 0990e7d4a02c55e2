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

namespace troupe::keep {

/// Partitions that this node keeps, and that are quarantined because a disk did
/// not give them. They are tried here once this copy can be read, and ever less
/// often after that.
///
/// Threads: none of its own.
class second_starts {
public:
  void learn(partition_key key, const assignment& now, node_id self) {
    bool keeps = now.keepers && now.keepers->has(self);
    if (keeps && now.quarantined && now.was_unreadable())
      parts_[key].waits = true;
    else if (!keeps || now.stage == stage::running)
      parts_.erase(key);
    else if (auto found = parts_.find(key); found != parts_.end())
      found->second.waits = found->second.offered = false;
  }
  void forget(region_id deleted) {
    std::erase_if(parts_,
                  [&](auto& one) { return one.first.region == deleted; });
  }

  /// Those to be moved here now. `offer`: false if one cannot start here; else
  /// the leader hears that it can, and has a second to.
  std::vector<partition_key>
  take_due(boot_time now, const std::function<bool(partition_key)>& offer) {
    constexpr std::size_t at_once = 1024;
    std::vector<partition_key> out;
    if (now < look_at_)
      return out;
    look_at_ = now + std::chrono::seconds{1};
    for (auto& [key, one] : parts_) {
      if (!one.waits || now < one.at || out.size() == at_once)
        continue;
      if (!std::exchange(one.offered, false)) {
        one.offered = offer(key);
        continue;
      }
      one.at = now + one.pause;
      one.pause = std::min<boot_time>(2 * one.pause, std::chrono::hours{1});
      out.push_back(key);
    }
    return out;
  }

private:
  struct part {
    bool waits = false; // else it is being tried
    bool offered = false;
    boot_time at{0};
    boot_time pause = std::chrono::seconds{5};
  };

  std::map<partition_key, part> parts_;
  boot_time look_at_{0};
};

} // namespace troupe::keep
