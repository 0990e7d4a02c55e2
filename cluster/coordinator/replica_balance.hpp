#pragma once

#include <algorithm>
#include <map>
#include <utility>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Tracks learners that were added only to balance disks. A partition has one
/// learner at most, which a repair may need, so stalled transfers are
/// cancelled, for example if a disk is too slow to catch up.
///
/// Threads: none of its own.
class replica_balance {
public:
  using learners = std::map<partition_key, node_id>;

  /// Transfers stall if none ends or receives a snapshot chunk for `timeout`.
  explicit replica_balance(boot_time timeout) : timeout_(timeout) {}

  void begin(boot_time now, partition_key key, node_id to) {
    learners_[key] = to;
    progress_at_ = now;
  }
  void chunk_received(boot_time now, node_id node) {
    if (std::ranges::any_of(
            learners_, [&](const auto& one) { return one.second == node; }))
      progress_at_ = now;
  }

  /// Drops finished transfers. Returns the others if they have stalled.
  learners overdue(boot_time now, const shard_map& map) {
    auto has_ended = [&](const auto& one) {
      const auto* a = map.find(one.first);
      return a == nullptr || !a->replicas || a->replicas->learner != one.second;
    };
    if (std::erase_if(learners_, has_ended) > 0)
      progress_at_ = now;
    return now - progress_at_ > timeout_ ? learners_ : learners{};
  }

  partition_key next; // where the balancing scan continues

private:
  boot_time timeout_;
  boot_time progress_at_{0};
  learners learners_;
};

} // namespace troupe
