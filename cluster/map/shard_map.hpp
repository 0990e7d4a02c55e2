#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/proto/map.pb.h>

namespace troupe {

/// A founder, as all founders know it before there is a log.
struct founder {
  node_id id;
  std::string uuid;
  std::string name;
  std::string address;
};

/// What one command of an entry did.
struct command_result {
  failure refused;
  node_id node;                 // admit_node: the id
  incarnation next_incarnation; // admit_node: the first one to use
};

/// What an entry changed, for those who act on it.
struct applied {
  std::vector<partition_key> partitions; // sorted, each once
  std::vector<region_id> regions;        // new, deleted, or changed
  bool nodes = false;
  /// Nodes whose process of before is gone: down, left, started anew, removed.
  std::vector<node_id> lost; // sorted, each once
  std::vector<proto::Event> events;
  std::vector<command_result> results; // one per command
};

/// The replicated state of the cluster: nodes, regions, and who owns what.
///
/// View:       every node holds one; equal at equal versions.
/// In:         entries of the log in order; snapshots.
/// Out:        what changed, and the events of it, numbered without gaps.
/// Invariants: [INV-MAP-1..8] in cluster/README.md.
/// Errors:     a command that contradicts the map is refused as a value and
///             changes nothing; a row that names another epoch is ignored. What
///             this release does not know must not get here: `unknown_part`.
/// Threads:    none of its own; used by one at a time.
class shard_map {
public:
  /// Nodes that left are remembered, so that they can return as themselves; no
  /// more than so many, or a cluster of ever new names would grow for ever.
  static constexpr std::ptrdiff_t left_nodes_max = 16;

  explicit shard_map(std::size_t event_history = 4096)
      : event_history_(event_history) {}

  /// The map of a new cluster, at the index its log starts from.
  static shard_map found(std::string cluster_id,
                         const std::vector<founder>& founders, log_index at,
                         std::size_t event_history = 4096,
                         std::uint32_t level = map_level_newest);

  applied apply(log_index at, const proto::MapEntry& entry);

  /// A change of the raft group was applied at `at`: removed nodes that are not
  /// members any more free their ids.
  applied apply_members(log_index at, const raft::configuration& members);

  void save(proto::MapSnapshot& to) const;

  /// Replaces the whole map. False, and nothing changed, if it is malformed, or
  /// of a level that this release does not know.
  bool restore(const proto::MapSnapshot& from);

  const std::string& cluster_id() const { return cluster_id_; }
  /// See `map_level_newest`.
  std::uint32_t level() const { return level_; }
  /// The whole cluster was stopped, and some of what it saved still waits.
  bool rests() const { return rests_; }
  /// The time of the last backup's cut; 0: there was none.
  std::uint64_t backup_time_ms() const { return backup_time_ms_; }
  /// Of the follower that made it; 0: none did.
  std::uint64_t backup_interval_ms() const { return backup_interval_ms_; }
  /// Snapshots with a lower epoch are from a superseded restore.
  std::uint64_t restore_began() const { return restore_began_; }
  bool was_restored() const { return restored_; }
  log_index version() const { return version_; }

  const std::map<node_id, node_record>& nodes() const { return nodes_; }
  /// Among the members that have run. It is 0 below `map_level_releases`.
  std::uint32_t lowest_release() const;
  /// For each node id, the last start that is down, has left or is replaced.
  std::map<node_id, incarnation> ended_starts() const;
  const node_record* node(node_id id) const;
  bool is_up(node_id id) const {
    auto* found = node(id);
    return found && found->liveness == liveness::up;
  }
  const node_record* node(std::string_view name) const;
  /// The name, or "node 7" for one that is not known any more.
  std::string name_of(node_id id) const;

  const std::map<region_id, region_record>& regions() const { return regions_; }
  const region_record* region(region_id id) const;
  const region_record* region(std::string_view name) const;
  /// The partition whose keepers the row is to change. Null: it has another
  /// epoch or other keepers since the row was made.
  const assignment* subject_of(const proto::KeepRow& row) const;
  const assignment* find(partition_key key) const;
  /// Of all regions.
  std::size_t partitions() const { return partitions_; }
  /// Not one that this map does not know yet.
  bool is_deleted(region_id id) const {
    return id.value < next_region_ && !regions_.contains(id);
  }
  /// The last deleted regions of entities, some of which may exist again.
  const std::vector<std::string>& deleted_names() const {
    return deleted_names_;
  }
  region_id next_region() const { return region_id{next_region_}; }
  bool has_deleted() const { return regions_.size() + 1 < next_region_; }

  /// A host of the region that may own partitions of it.
  static bool can_host(const region_record& region, const node_record& node);
  /// So many keepers of a durable partition stay, whatever happens: of two
  /// hosts one may go on alone.
  std::size_t replicas_min(const region_record& region) const;
  /// Another node than this could be given its partitions of the region.
  bool has_host_beside(node_id node, const region_record& region) const;
  /// The node may be given the partition, if only because no other suits it.
  static bool can_take(const region_record& region, partition_id p,
                       const node_record& node);
  /// Another node is available that can take the partition.
  bool has_successor(node_id node, const region_record& region,
                     partition_id p) const;

  /// The node's disk has a state that no other running node has.
  bool has_last_copy(node_id node) const;

  const std::deque<proto::Event>& events() const { return events_; }
  std::uint64_t next_event() const { return next_event_; }

private:
  struct apply_context;

  command_result apply_command(apply_context&, const proto::MapCommand&);
  command_result apply_old_command(apply_context&, const proto::MapCommand&);
  command_result on(apply_context&, const proto::AdmitNode&);
  command_result on(apply_context&, const proto::NodeUp&);
  command_result on(apply_context&, const proto::NodeDown&);
  command_result on(apply_context&, const proto::NodeLeft&);
  command_result on(apply_context&, const proto::SetIntent&);
  command_result on(apply_context&, const proto::AnnounceRegion&);
  command_result on(apply_context&, const proto::ConfigureRegion&);
  command_result on(apply_context&, const proto::DeleteRegion&);
  command_result on(apply_context&, const proto::Pause&);
  command_result on(apply_context&, const proto::EndServing&);
  command_result on(apply_context&, const proto::Assign&);
  command_result on(apply_context&, const proto::Started&);
  command_result on(apply_context&, const proto::Failed&);
  command_result on(apply_context&, const proto::Keep&);
  command_result on(apply_context&, const proto::Park&);
  command_result on(apply_context&, const proto::PlanMade&);
  command_result on(apply_context&, const proto::RaiseLevel&);
  command_result on(apply_context&, const proto::Rest&);
  command_result on(apply_context&, const proto::ReportCrash&);
  command_result on(apply_context&, const proto::Suspend&);
  command_result on(apply_context&, const proto::Suspended&);
  command_result on(apply_context&, const proto::RemoveNode&);
  command_result on(apply_context&, const proto::Restore&);
  command_result on(apply_context&, const proto::Split&);
  void begin_split(apply_context&, region_record& region);
  void set_growth(apply_context&, region_record& region, region_growth next);
  void note_lost_copy(apply_context&, const proto::PartitionRow& start);
  command_result abort_split(apply_context&, const std::string& region_name);
  void restart_copy(apply_context&, region_record& region, const char* reason);
  bool is_child_ready(const region_record& region) const;
  void start_again_if_lost(apply_context&, region_record& region,
                           partition_id p);
  static void start_again(apply_context&, region_record& region,
                          partition_id p);
  failure check_restore(const proto::Restore& cmd) const;
  void note_deleted(const std::string& name);
  region_record& add_region(apply_context&, const region_settings& settings);
  void suspend_for_restore(apply_context&, const region_record& region);
  void start_restored(apply_context&, const proto::Restore& cmd);

  failure name_row(const std::string& region, partition_id p,
                   proto::PartitionRow& row) const;
  void suspend(apply_context&, const proto::PartitionRow&, std::string reason);
  void stop_suspended(apply_context&, const proto::PartitionRow&);
  command_result resume(apply_context&, const proto::PartitionRow&,
                        const std::string& cause);

  static void unassign(assignment& a, const region_record& region);
  void drop_replica(apply_context& ctx, assignment& a,
                    const region_record& region, node_id replica) const;
  static std::uint64_t since(const apply_context&, std::uint64_t us);
  static void set_liveness(apply_context&, node_record&, liveness next);
  void retire(apply_context&, node_id id);
  void forget_left(apply_context&);
  failure stranded_by(const node_record& node) const;
  failure in_use(const region_record& region, bool force) const;
  void forget_copies(apply_context&, node_id gone);
  void seek_saved_states(apply_context& ctx);
  void unassign_all(apply_context&, node_id owner, bool keep_restarting);
  assignment* find_row(const proto::PartitionRow& row);
  void touch(apply_context&, const proto::PartitionRow& row, assignment&);
  proto::Event& emit(apply_context&, proto::EventKind kind);
  proto::Event& emit(apply_context&, proto::EventKind kind,
                     const node_record& node);
  proto::Event& emit(apply_context&, proto::EventKind kind,
                     const proto::PartitionRow& row, const assignment& a);
  void publish(apply_context&);
  void count_partitions();

  std::size_t event_history_;
  std::string cluster_id_;
  std::uint32_t level_ = 1;
  bool rests_ = false;
  bool restored_ = false;
  std::uint64_t restore_began_ = 0;
  std::uint64_t backup_time_ms_ = 0;
  std::uint64_t backup_interval_ms_ = 0;
  log_index version_;
  std::map<node_id, node_record> nodes_;
  std::map<region_id, region_record> regions_;
  std::map<std::string, region_id, std::less<>> region_ids_; // by their names
  std::vector<std::string> deleted_names_;
  std::size_t partitions_ = 0;
  std::uint32_t next_region_ = 1;
  std::uint64_t next_event_ = 1;
  std::deque<proto::Event> events_;
  std::map<node_id, incarnation> retired_; // freed ids
};

} // namespace troupe
