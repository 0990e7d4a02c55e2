#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <vector>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Nodes that durable partitions are about to move to. Each gets a copy while
/// the owner still works, so that no state has to travel during the pause.
///
/// In:      the moves that the leader has in mind, again and again.
/// Out:     who is to become a learner, and when a move may begin.
/// Threads: none of its own.
class heirs {
public:
  /// Moves wait for so long while their node gets no further piece of a copy,
  /// becomes a keeper of nothing, and has no further standby ready.
  explicit heirs(boot_time patience) : patience_(patience) {}

  /// The partition is to move there. False: it may now, as the node keeps it
  /// and `loads` nothing, or as that seems to come to no end.
  bool waits(boot_time now, partition_key key, node_id to,
             const keeper_set& keepers, bool loads) {
    auto& one = all_.try_emplace(key, heir{to, now, now}).first->second;
    if (one.node != to)
      return true; // until that is forgotten
    one.wanted = now;
    if (keepers.has(to))
      return loads
             && (now - one.since < patience_ || now - loaded_[to] < patience_);
    one.since = now;
    bool learns = keepers.learner == to;
    one.given_up = one.given_up || (one.learned && !learns);
    one.learned = one.learned || learns;
    auto& node = lacking_.try_emplace(to, lack{now, now}).first->second;
    node.wanted = now;
    // A disk that is too slow gets one state after the other, without end.
    constexpr int patiences_max = 40;
    return !one.given_up && now - std::max(node.since, node.copied) < patience_
           && now - node.since < patiences_max * patience_;
  }

  /// None: the partition stays, or no copy is to be made for its move.
  node_id of(partition_key key) const {
    auto one = all_.find(key);
    return one == all_.end() || one->second.given_up ? node_id{}
                                                     : one->second.node;
  }

  /// Partitions whose node has not begun to get its copy.
  std::vector<partition_key> without_copy(const shard_map& map) const {
    std::vector<partition_key> out;
    for (auto& [key, one] : all_)
      if (auto* a = one.learned ? nullptr : map.find(key);
          a && a->keepers && !a->keepers->has(one.node))
        out.push_back(key);
    return out;
  }

  /// The node has all of one more partition.
  void goes_on(boot_time now, node_id node) {
    if (auto one = lacking_.find(node); one != lacking_.end())
      one->second.since = now;
  }
  /// It has more of a large one.
  void copies(boot_time now, node_id node) {
    if (auto one = lacking_.find(node); one != lacking_.end())
      one->second.copied = now;
  }
  /// One more of its standbys is ready.
  void has_loaded(boot_time now, node_id node) { loaded_[node] = now; }
  bool empty() const { return all_.empty(); }
  /// Whether any move of the region is about to begin.
  bool any(region_id of) const {
    auto one = all_.lower_bound({of, 0});
    return one != all_.end() && one->first.region == of;
  }
  /// It does not run any more.
  void forget(partition_key key) { all_.erase(key); }
  /// Moves that nobody has in mind any more.
  void forget_old(boot_time now) {
    auto is_old = [&](auto& one) {
      return now - one.second.wanted > std::chrono::seconds{1};
    };
    std::erase_if(all_, is_old);
    std::erase_if(lacking_, is_old);
  }

private:
  struct heir {
    node_id node;
    boot_time since;       // it is a keeper
    boot_time wanted;      // last
    bool learned = false;  // the map has said so
    bool given_up = false; // by the owner, since then
  };
  struct lack {
    boot_time since; // its node has become a keeper of nothing
    boot_time wanted;
    boot_time copied{0}; // a piece, last
  };

  boot_time patience_;
  std::map<partition_key, heir> all_;
  std::map<node_id, lack> lacking_;
  std::map<node_id, boot_time> loaded_; // last
};

} // namespace troupe
