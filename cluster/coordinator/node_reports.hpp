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

/// The status reports that this leader has received: stage changes that will
/// become commands, states that nodes hold, and actors that do not stop.
///
/// In:         heartbeats, reports between them, and changes of the map.
/// Invariants: [INV-COORD-5] in cluster/README.md. A process's reports are
///             dropped when it ends. A running partition has no holders.
/// Threads:    none of its own.
class node_reports {
public:
  /// The last heartbeat of a live process.
  struct report {
    facts_told told;
    std::map<node_id, std::uint32_t> lingering; // slow stops, by move target
    std::set<partition_key> hanging;            // overdue starts and stops
    std::set<region_id> standbys;               // regions with standbys there
    std::set<region_id> awaiting;    // regions whose handlers can wait there
    std::set<partition_key> loading; // standbys or copies
    std::map<partition_key, proto::Remnant> leftovers;
    outage_set outages;
    bool low_on_space = false; // too low for optional replicas
    bool full = false;         // durable partitions cannot persist there
    bool stays_tight = false;  // it was full, and has been low on space since
    bool repairs = false;      // entity partitions would wait to start there
    memory_use memory;

    /// An entity partition would wait for this node's store.
    bool is_filling_store(partition_key key) const {
      return repairs || loading.contains(key);
    }
    /// Whether a standby is ready, provided that the node is a replica.
    bool has_standby(partition_key key) const {
      return standbys.contains(key.region) && !loading.contains(key);
    }
  };
  struct holder {
    node_id node;
    troupe::epoch epoch;
    bool can_read = false;
  };

  /// A heartbeat repeats all or part of its node's status. Returns true if more
  /// moves may be possible now.
  bool heard(node_id from, log_index applied, const proto::Facts& facts,
             const shard_map& map);
  /// Adds a report that arrives between two heartbeats.
  void told(node_id from, const proto::Facts& facts, const shard_map& map);
  /// The newest feature version that the node's release supports.
  void set_level(node_id node, std::uint32_t level) { levels_[node] = level; }

  /// Returns the previous value.
  memory_use set_memory(node_id node, const memory_use& now) {
    return std::exchange(by_node_[node].memory, now);
  }

  void lost(node_id node);
  /// `a` is the new assignment, or null if the partition was removed.
  void changed(partition_key key, const assignment* a) {
    if (!a || a->stage == stage::running)
      holders_.erase(key);
  }

  const std::map<node_id, report>& by_node() const { return by_node_; }
  /// Empty if the node has not reported.
  const report& of(node_id node) const;
  /// The outages that all nodes report, truncated for display.
  outage_set outages() const;
  std::vector<node_id> full_nodes() const;
  bool lacks_disk_space(node_id node, const region_record& for_region) const {
    return for_region.settings.durable() && of(node).full;
  }
  bool is_exhausted(node_id node, const region_record& for_region) const {
    return lacks_disk_space(node, for_region)
           || of(node).memory.is_near_limit();
  }
  /// The same, and after a full disk until it has ample space again.
  bool lacks_disk_or_memory(node_id node,
                            const region_record& for_region) const {
    return (for_region.settings.durable() && of(node).stays_tight)
           || of(node).memory.is_near_limit();
  }

  bool are_disconnected(node_id x, node_id y) const {
    return of(x).outages.contains({x, y}) || of(y).outages.contains({y, x});
  }
  /// A node that `to` cannot reach but needs in order to take over the
  /// partition: the owner for its state, or a replica that commits need. None
  /// if no such link is missing.
  node_id missing_link(const shard_map& map, partition_key key,
                       node_id to) const;
  /// An in-sync replica, if any, that could own the unassigned partition.
  /// One that has reported holding the state is
  /// preferred to one that has yet to report.
  node_id other_replica(const shard_map& map, partition_key key) const;
  /// Zero if the node has not reported its feature version.
  std::uint32_t level_of(node_id node) const;

  /// Reports that have not become commands yet, by sender.
  const std::map<node_id, proto::Facts>& facts() const { return facts_; }
  void forget_facts() { facts_.clear(); }

  const std::map<partition_key, std::vector<holder>>& holders() const {
    return holders_;
  }
  /// A node, if any, that reports holding the partition's state. It is
  /// `preferred` if that node holds a readable state.
  node_id holder_of(partition_key key, const assignment& a,
                    node_id preferred = {}) const;
  /// The live node with the most complete leftover replica of an unassigned
  /// durable partition, and the epoch of its last log entry.
  std::optional<holder> best_leftover(partition_key key) const;
  /// The silent node owns partitions, and all of them could fail over at once:
  /// enough in-sync replicas respond, and one of them has a standby ready.
  bool can_fail_over(node_id node, const shard_map& map,
                     const std::function<bool(node_id)>& is_heard) const;
  /// The node that supplies an unassigned partition's state. The id is empty if
  /// the state is lost; `nullopt` means that a possible holder has yet to
  /// report. If `timed_out`, nodes that have not seen the change are ignored.
  std::optional<node_id> source_of(partition_key key, const assignment& a,
                                   const shard_map& map, bool timed_out,
                                   node_id preferred = {}) const;

private:
  bool prefers_other_replica(partition_key key, const assignment& a,
                             node_id node, const shard_map& map) const;

  std::map<node_id, report> by_node_; // live processes only
  std::map<node_id, proto::Facts> facts_;
  std::map<node_id, std::uint32_t> levels_;
  // For partitions that do not run. The first holder is the preferred source.
  std::map<partition_key, std::vector<holder>> holders_;
};

} // namespace troupe
