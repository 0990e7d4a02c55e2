#pragma once

#include <algorithm>
#include <map>
#include <utility>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Copies that are on their way only to fill nodes evenly. They take the place
/// of a learner, which a repair may need: so they are called off when they come
/// to no end, as at a disk that is too slow to become a keeper.
///
/// Threads: none of its own.
class levelling {
public:
  using learners = std::map<partition_key, node_id>;

  /// So long none of them may end, and none of their nodes get a further piece.
  explicit levelling(boot_time patience) : patience_(patience) {}

  void begin(boot_time now, partition_key key, node_id to) {
    all_[key] = to;
    went_on_ = now;
  }
  /// The node has more of a large state.
  void copies(boot_time now, node_id node) {
    if (std::ranges::any_of(
            all_, [&](const auto& one) { return one.second == node; }))
      went_on_ = now;
  }

  /// Forgets those that have ended. The others, if they are to be called off.
  learners overdue(boot_time now, const shard_map& map) {
    auto has_ended = [&](const auto& one) {
      const auto* a = map.find(one.first);
      return a == nullptr || !a->keepers || a->keepers->learner != one.second;
    };
    if (std::erase_if(all_, has_ended) > 0)
      went_on_ = now;
    return now - went_on_ > patience_ ? all_ : learners{};
  }

  partition_key next; // to be looked at

private:
  boot_time patience_;
  boot_time went_on_{0};
  learners all_;
};

} // namespace troupe
