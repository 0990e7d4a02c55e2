#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/quarantine_retries.hpp>
#include <troupe/cluster/replication/replica_tracker.hpp>
#include <troupe/cluster/replication/state_store.hpp>

namespace troupe {

class node_core;
class shard_map;
struct region_record;

namespace replication {

/// A node's `replicator`, which may run on other threads.
class replicator_port {
public:
  virtual ~replicator_port() = default;

  virtual const log_view& log() const = 0;
  virtual const state_store& store() const = 0;
  virtual void assign(partition_key key, const assignment& assigned,
                      replica_counts counts) = 0;
  virtual void open(std::vector<partition_key> spare) = 0;
  virtual void drop(std::vector<partition_key> keys) = 0;
  /// Asks the owner to order the deletion of these replicas.
  virtual void offer(node_id owner, std::vector<partition_key> spare) = 0;
  virtual std::vector<finding>
  tick(boot_time timeout, node_capacity capacity,
       const std::function<bool(node_id)>& is_gone) = 0;
  virtual bool is_catching_up() const = 0;
  virtual std::vector<node_id> slow_disks() const = 0;
  /// Nodes that are repairing their logs, including this node.
  virtual std::set<node_id> damaged_nodes() = 0;
};

/// The replica set that an owner should propose, if it differs from the map's.
std::optional<replica_set> propose_replicas(const shard_map& map,
                                            const finding& found);

/// Connects a node's replication with the shard map: passes assignments to the
/// replicator, and turns its findings into proposals for the leader.
///
/// Invariants: [INV-KEEP-8], [INV-KEEP-12..14] in cluster/README.md.
/// Threads:    none of its own; it runs where the `node_core` runs.
class replica_supervisor {
public:
  struct actor_calls {
    /// See `commit_gate::confirm_owner`.
    std::function<void(partition_key, epoch)> confirm_owner;
    std::function<void(partition_key, epoch, std::string reason)> abort_start;
  };

  replica_supervisor(node_core& core, replicator_port& replicator,
                     actor_calls actors)
      : core_(core), replicator_(replicator), actors_(std::move(actors)) {}

  // Call these for the core's effects of the same names.
  void route_changed(partition_key key);
  void region_changed(region_id id);
  void nodes_changed();

  // Call these around the core's tick.
  void before_tick(boot_time now);
  void after_tick(boot_time now);

private:
  node_id self() const;
  void confirm_if_replicated(partition_key key);
  void confirm_waiting();
  void update_minimum(const region_record& region);
  std::vector<partition_key> spare_replicas() const;
  std::vector<finding> collect_findings();
  std::optional<replica_set> decide(boot_time now, finding& found);
  void propose_changes(boot_time now);
  bool must_grow(partition_key key) const;
  void ask_to_serve(boot_time now);
  void report_leftovers(boot_time now);
  void end_quarantines(boot_time now);
  void clean_up(boot_time now);

  node_core& core_;
  replicator_port& replicator_;
  actor_calls actors_;
  quarantine_retries quarantine_retries_;
  std::set<partition_key> unconfirmed_; // running here with too few replicas
  std::map<region_id, std::size_t> minimums_; // as the replicator knows them
  bool has_opened_ = false;
  boot_time next_leftover_report_{0};
  boot_time next_request_to_serve_{0};
  boot_time next_cleanup_{0};
};

} // namespace replication
} // namespace troupe
