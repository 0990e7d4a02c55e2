#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <troupe/cluster/coordinator/facts_told.hpp>
#include <troupe/cluster/coordinator/memory_use.hpp>
#include <troupe/cluster/coordinator/outages.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

inline partition_key key_of(const proto::PartitionRow& row) {
  return {region_id{row.region()}, row.partition()};
}

/// What nodes have told this leader: facts that are to become commands, states
/// that they hold, actors that do not end.
///
/// In:         heartbeats, facts between them, and what the map became.
/// Invariants: [INV-COORD-5] in cluster/README.md. What a process held or ran
///             is forgotten with it. Nobody holds the state of what runs.
/// Threads:    none of its own.
class node_reports {
public:
  /// The last heartbeat of a process that lives.
  struct report {
    facts_told told;
    std::map<node_id, std::uint32_t> lingering; // do not end, by where they go
    std::set<partition_key> hanging;            // had to begin or end by now
    std::set<region_id> standbys;               // of what it keeps of these
    std::set<partition_key> loading;            // those that are not ready
    std::map<partition_key, proto::Remnant> remnants;
    outage_set outages;
    bool little_room = false; // for copies that are not needed
    bool full = false;        // durable partitions record nothing there
    bool repairs = false;     // entity partitions would wait to start there
    memory_use memory;

    /// If it keeps the partition, an actor there is ready to go on with it.
    bool has_standby(partition_key key) const {
      return standbys.contains(key.region) && !loading.contains(key);
    }
  };
  struct holder {
    node_id node;
    troupe::epoch epoch;
    bool can_read = false;
  };

  /// A heartbeat says again all that its node has to say, or a part of it.
  /// True: there may be room for more moves.
  bool heard(node_id from, log_index applied, const proto::Facts& facts,
             const shard_map& map);
  /// Facts between two heartbeats.
  void told(node_id from, const proto::Facts& facts, const shard_map& map);
  /// The newest level of the map that the node's release reads.
  void reads(node_id node, std::uint32_t level) { levels_[node] = level; }

  /// Returns the previous value.
  memory_use set_memory(node_id node, const memory_use& now) {
    return std::exchange(by_node_[node].memory, now);
  }

  /// The node's process is gone.
  void lost(node_id node);
  /// What the partition became; null: it was cut off.
  void changed(partition_key key, const assignment* a) {
    if (!a || a->stage == stage::running)
      holders_.erase(key);
  }

  const std::map<node_id, report>& by_node() const { return by_node_; }
  /// Of a node that has said nothing, an empty one.
  const report& of(node_id node) const;
  /// Some of what all say, as much as people would read.
  outage_set outages() const;
  std::vector<node_id> full_nodes() const;
  bool lacks_room(node_id node, const region_record& for_region) const {
    return for_region.settings.durable() && of(node).full;
  }
  /// On its disk or in its memory.
  bool is_short_of_room(node_id node, const region_record& for_region) const {
    return lacks_room(node, for_region) || of(node).memory.is_near_limit();
  }

  /// One of the two has said that it has no link to the other.
  bool are_apart(node_id x, node_id y) const {
    return of(x).outages.contains({x, y}) || of(y).outages.contains({y, x});
  }
  /// To whom `to` has no link that it needs to go on with a partition:
  /// its owner, for the state, or one of too many hosts, for copies. None: it
  /// has all.
  node_id missing_link(const shard_map& map, partition_key key,
                       node_id to) const;
  /// Of a durable partition without an owner, a keeper that lacks no link and
  /// could own it: one that has it, else one that has not said so yet. None:
  /// there is none.
  node_id linked_keeper(const shard_map& map, partition_key key) const;
  /// Zero: the node has not said it.
  std::uint32_t level_of(node_id node) const;

  /// Not yet turned into commands, by who said them.
  const std::map<node_id, proto::Facts>& facts() const { return facts_; }
  void forget_facts() { facts_.clear(); }

  const std::map<partition_key, std::vector<holder>>& holders() const {
    return holders_;
  }
  /// Who says that it holds the state of the partition, `wished` if that does;
  /// none: nobody.
  node_id holder_of(partition_key key, const assignment& a,
                    node_id wished = {}) const;
  /// Of the nodes that are up, the one whose disk has the most of a durable
  /// partition without an owner, and the epoch of its last row.
  std::optional<holder> newest_remnant(partition_key key) const;
  /// The node, which is silent, owns partitions, and each of them could go on
  /// at once without it: enough keepers are heard, and one has its standby.
  bool has_stand_ins(node_id node, const shard_map& map,
                     const std::function<bool(node_id)>& is_heard) const;
  /// From whom a partition without an owner gets its state: no id if that is
  /// lost, nothing while a node that may hold it has not said whether it does.
  /// `long_ago`: who has said nothing since is not waited for.
  std::optional<node_id> source_of(partition_key key, const assignment& a,
                                   const shard_map& map, bool long_ago,
                                   node_id wished = {}) const;

private:
  bool is_passed_over(partition_key key, const assignment& a, node_id node,
                      const shard_map& map) const;

  std::map<node_id, report> by_node_; // of processes that live
  std::map<node_id, proto::Facts> facts_;
  std::map<node_id, std::uint32_t> levels_;
  // Of states without an owner. The first is the one to ask.
  std::map<partition_key, std::vector<holder>> holders_;
};

} // namespace troupe
