#pragma once

#include <functional>
#include <map>
#include <optional>

#include <troupe/cluster/coordinator/entry_builder.hpp>
#include <troupe/cluster/coordinator/move_targets.hpp>
#include <troupe/cluster/coordinator/replica_balance.hpp>
#include <troupe/cluster/coordinator/replica_candidates.hpp>

namespace troupe {

/// Applies the ranking rule to all durable partitions, a batch at a time. It
/// names learners and removes replicas; only the owner promotes a learner.
/// [INV-KEEP-7]
///
/// Threads: none of its own.
class replica_planner {
public:
  /// Partitions per batch. Lease renewals wait while one is examined.
  static constexpr std::size_t batch_max = 8192;

  explicit replica_planner(const leader_view& view);

  /// Call it before the view has the heartbeat.
  void heard(boot_time now, node_id from, const proto::Facts& facts);
  /// An owner proposes these replica sets.
  void note_dropped(boot_time now, const proto::Keep& proposed,
                    const shard_map& map);
  void partition_stopped(partition_key key) { targets_.forget(key); }
  void nodes_changed(const shard_map& map);
  void retire() { scan_.reset(); }

  /// Whether the running partition's move should wait for a replica on `to`.
  /// The node gets one for as long as this is asked.
  bool awaits_replica(const entry_builder& b, partition_key key, node_id to);
  /// It would pass through memory during its pause, so it moves only to a
  /// replica.
  bool is_too_large_to_hand_over(const entry_builder& b,
                                 partition_key key) const;
  bool prepares_move(region_id region) const { return targets_.any(region); }
  bool is_scanning() const { return scan_.has_value(); }

  /// Disks are balanced only while the leader `is_idle`.
  void add_changes(entry_builder& b, const std::function<bool()>& is_idle);

private:
  struct scan {
    log_index version; // of the map at its start
    improvement wanted = improvement::none;
    std::optional<partition_key> next = partition_key{}; // none: it has ended
    std::size_t seen = 0;
    bool has_learners = false;
    bool has_changes = false;
    replica_counts counts{};
  };

  replica_candidates candidates_for(const entry_builder& b,
                                    const region_record& region);
  node_id add_step(entry_builder& b, replica_candidates& candidates,
                   partition_key key, improvement wanted, proto::Keep& to);
  void add_batch(entry_builder& b, proto::Keep& to);
  void add_move_targets(entry_builder& b, proto::Keep& to);
  void add_balancing(entry_builder& b, proto::Keep& to);
  void cancel_stalled_balancing(entry_builder& b, proto::Keep& to);

  const leader_view& view_;
  move_targets targets_;
  replica_balance replica_balance_;
  std::map<node_id, replica_health> health_;
  std::optional<scan> scan_;
  boot_time next_batch_{0};
  boot_time next_improvement_{0};
  log_index quiet_version_; // the map in which a scan has changed nothing
  boot_time quiet_until_{0};
};

} // namespace troupe
