#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <vector>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Nodes that durable partitions are about to move to. Each gets a replica
/// while the owner still runs, so that no state is sent during the pause.
///
/// In:      the leader's planned moves, repeated while they are planned.
/// Out:     which node becomes a learner, and when a move may begin.
/// Threads: none of its own.
class move_targets {
public:
  /// Moves stop waiting after `timeout` without progress on their target: a
  /// snapshot chunk, a promoted learner or a loaded standby.
  explicit move_targets(boot_time timeout) : timeout_(timeout) {}

  /// Records a planned move. It may begin once the target is an in-sync replica
  /// and is not loading a standby, or once the preparation has stalled.
  bool must_wait(boot_time now, partition_key key, node_id to,
                 const replica_set& replicas, bool is_loading) {
    auto& one = targets_.try_emplace(key, target{to, now, now}).first->second;
    if (one.node != to)
      return true; // until the previous target expires
    one.planned_at = now;
    if (replicas.has(to))
      return is_loading
             && (now - one.since < timeout_ || now - loaded_at_[to] < timeout_);
    one.since = now;
    bool is_learner = replicas.learner == to;
    one.abandoned = one.abandoned || (one.was_learner && !is_learner);
    one.was_learner = one.was_learner || is_learner;
    auto& node = catching_up_.try_emplace(to, progress{now, now}).first->second;
    node.planned_at = now;
    // A disk that is too slow would receive new snapshots forever.
    constexpr int timeouts_max = 40;
    return !one.abandoned
           && now - std::max(node.since, node.chunk_at) < timeout_
           && now - node.since < timeouts_max * timeout_;
  }

  /// None if no move is planned, or the owner has abandoned the learner.
  node_id of(partition_key key) const {
    auto one = targets_.find(key);
    return one == targets_.end() || one->second.abandoned ? node_id{}
                                                          : one->second.node;
  }

  /// Partitions whose target has not become a learner or replica yet.
  std::vector<partition_key> without_replica(const shard_map& map) const {
    std::vector<partition_key> out;
    for (auto& [key, one] : targets_)
      if (auto* a = one.was_learner ? nullptr : map.find(key);
          a && a->replicas && !a->replicas->has(one.node))
        out.push_back(key);
    return out;
  }

  void learner_promoted(boot_time now, node_id node) {
    if (auto one = catching_up_.find(node); one != catching_up_.end())
      one->second.since = now;
  }
  void chunk_received(boot_time now, node_id node) {
    if (auto one = catching_up_.find(node); one != catching_up_.end())
      one->second.chunk_at = now;
  }
  void standby_loaded(boot_time now, node_id node) { loaded_at_[node] = now; }
  bool empty() const { return targets_.empty(); }
  /// Whether any move of the region is about to begin.
  bool any(region_id of) const {
    auto one = targets_.lower_bound({of, 0});
    return one != targets_.end() && one->first.region == of;
  }
  void forget(partition_key key) { targets_.erase(key); }
  void expire(boot_time now) {
    auto is_old = [&](auto& one) {
      return now - one.second.planned_at > std::chrono::seconds{1};
    };
    std::erase_if(targets_, is_old);
    std::erase_if(catching_up_, is_old);
  }

private:
  struct target {
    node_id node;
    boot_time since; // the last time that it was not in sync
    boot_time planned_at;
    bool was_learner = false; // according to the map
    bool abandoned = false;   // the owner has dropped the learner
  };
  struct progress {
    boot_time since; // the first request, or the last promotion
    boot_time planned_at;
    boot_time chunk_at{0};
  };

  boot_time timeout_;
  std::map<partition_key, target> targets_;
  std::map<node_id, progress> catching_up_;
  std::map<node_id, boot_time> loaded_at_;
};

} // namespace troupe
