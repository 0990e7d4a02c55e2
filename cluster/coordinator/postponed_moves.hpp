#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/map.pb.h>

namespace troupe {

/// Moves that have given way to a waiting handler. Each is retried after a
/// delay, which doubles until the partition has a new epoch.
///
/// Threads: none of its own.
class postponed_moves {
public:
  struct retry {
    partition_key key;
    /// The operator's command. None: the planner decides again.
    std::optional<proto::Pause> request;
  };

  void requested(partition_key key, const proto::Pause& request) {
    auto& one = moves_[key];
    one = {epoch{request.rows(0).epoch()}, request};
  }
  void postpone(boot_time now, partition_key key, epoch at, boot_time step) {
    auto& one = moves_[key];
    one.at = at;
    one.delay = std::clamp(2 * one.delay, step, 12 * step);
    one.until = now + one.delay;
  }
  /// `a` is the partition's new assignment, or null if it was removed.
  void changed(partition_key key, const assignment* a) {
    if (auto found = moves_.find(key);
        found != moves_.end()
        && (!a || a->epoch != found->second.at
            || (a->stage != stage::running && !a->serves)))
      moves_.erase(found);
  }

  bool waits(partition_key key) const {
    auto found = moves_.find(key);
    return found != moves_.end() && found->second.until;
  }
  bool any_waits(region_id region) const {
    return std::any_of(moves_.lower_bound({region, 0}),
                       moves_.upper_bound({region, partitions_max}),
                       [](auto& one) { return one.second.until.has_value(); });
  }
  /// Each of these remains due until `retried`.
  std::vector<retry> due(boot_time now) const {
    std::vector<retry> out;
    for (auto& [key, one] : moves_)
      if (one.until && *one.until <= now)
        out.push_back({key, one.request});
    return out;
  }
  void retried(partition_key key) { moves_.at(key).until.reset(); }

private:
  struct move {
    epoch at;
    std::optional<proto::Pause> request;
    boot_time delay{0};
    std::optional<boot_time> until{};
  };

  std::map<partition_key, move> moves_;
};

} // namespace troupe
