#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/coordinator/crash_backoff.hpp>
#include <troupe/cluster/coordinator/failed_starts.hpp>
#include <troupe/cluster/coordinator/load_balancer.hpp>
#include <troupe/cluster/coordinator/membership_planner.hpp>
#include <troupe/cluster/coordinator/parking.hpp>
#include <troupe/cluster/coordinator/plan_retries.hpp>
#include <troupe/cluster/coordinator/postponed_moves.hpp>
#include <troupe/cluster/coordinator/replica_planner.hpp>
#include <troupe/cluster/placement/planner.hpp>

namespace troupe {

/// Decides which node owns each partition, and drives moves to their end.
///
/// Invariants: [INV-COORD-5], [INV-COORD-6], [INV-COORD-8], [INV-COORD-10],
///             [INV-COORD-13] in cluster/README.md.
/// Threads:    none of its own.
class ownership_planner {
public:
  using strategies = std::map<std::string, placement_strategy_ptr>;

  ownership_planner(leader_view& view, const membership_planner& membership,
                    replica_planner& replicas, strategies own)
      : view_(view),
        membership_(membership),
        replicas_(replicas),
        strategies_(std::move(own)) {}

  // -- input ------------------------------------------------------------------

  void partitions_changed(boot_time now, const troupe::applied& what,
                          const shard_map& map);
  /// Examines the whole map again.
  void restart(boot_time now, const shard_map& map);
  void forget_history() {
    parking_ = {};
    failed_starts_ = {};
    postponed_ = {};
  }
  void load_reported(boot_time now, const shard_map& map);
  void proposal_failed(const proto::MapEntry& entry);
  /// Discards the region's plan. With a time, it also waits for stabilisation.
  void replan(region_id id, std::optional<boot_time> changed = {});
  /// An operator has asked for it.
  void rebalance(region_id id, const std::string& cause);
  /// An operator's move is in the next entry.
  void move_requested(const proto::Pause& request) {
    postponed_.requested(key_of(request.rows(0)), request);
  }
  /// All regions are planned without waiting for stabilisation.
  void hurry(const shard_map& map);
  /// Restarts and overdue stages are checked with the next entry.
  void wake() { next_restarts_ = next_overdue_ = boot_time{0}; }
  void drop_plans();
  void drop_idle_times();

  // -- output -----------------------------------------------------------------

  void add_stages(entry_builder& b) {
    add_serving_facts(b);
    add_facts(b);
    add_restarts(b);
    add_overdue(b);
    add_retries(b);
  }
  void add_placement(entry_builder&);
  /// Call it last, for all pauses of the entry.
  void mark_serving(entry_builder&) const;
  bool add_source(entry_builder&, proto::PartitionRow&, partition_key,
                  const assignment&);

  bool has_work() const;
  bool has_strategy(const std::string& name) const {
    return strategies_.contains(name);
  }
  const failed_starts& starts_that_failed() const { return failed_starts_; }
  plan_result preview(boot_time now, const region_record&, const shard_map&);
  /// `other`: the weight of other regions on each node.
  plan_result plan_for(boot_time now, const region_record&, const shard_map&,
                       const region_loads::by_node& other) const;
  std::string waiting_for(boot_time now, const region_record&, bool asked_for,
                          const shard_map&) const;

private:
  enum class way_out;
  // A plan while it is carried out: it holds until anything else than that
  // happens to the nodes or to the partitions of the region.
  struct plan_under_way {
    std::vector<node_id> owners; // by partition
    std::vector<planned_load> loads;
    partition_id first = 0; // nothing to assign below
    // Those that are not begun, by (from, to).
    std::map<std::pair<node_id, node_id>, std::deque<partition_id>> moves;
    std::vector<partition_id> parked; // which the map does not say yet
    std::map<partition_id, std::string> reasons; // as in `placement_plan`
    bool diverted = false; // some went elsewhere, or were not asked about: it
                           // may end in no balance
  };

  // What there is to do about a region.
  struct region_work {
    bool orphaned = false;        // it has partitions without an owner
    bool unbalanced = false;      // to be planned when the view is stable
    bool urgent = false;          // planned without waiting
    std::string asked;            // the same, and why: somebody asked for it
    boot_time changed{0};         // last change of its settings or hosts
    std::optional<boot_time> cut; // partitions that it lost may still run
    // With this version of the map nothing can be done until then.
    log_index idle_version;
    boot_time idle_until{0};
    std::optional<plan_under_way> plan;
    plan_retries retries;

    bool is_open() const { return orphaned || unbalanced || urgent; }
    void plan_anew() {
      unbalanced = true;
      plan.reset();
      idle_version = {};
    }
    void is_balanced() {
      unbalanced = urgent = false;
      asked.clear();
    }
  };

  void track_start(partition_key key, const assignment* a);
  void track(boot_time now, partition_key key, const shard_map& map);
  void drop_deleted(const shard_map& map);
  boot_time stable_at(region_id) const;

  // ownership_stages.cpp
  void add_facts(entry_builder&);
  void add_restarts(entry_builder&);
  void add_overdue(entry_builder&);
  bool add_replica_ahead(const entry_builder&, proto::Assign& to,
                         const proto::PartitionRow& failed) const;
  node_id restart_successor(const entry_builder&, const region_record&,
                            partition_id, const std::set<node_id>& unfit,
                            const std::map<node_id, std::size_t>& given) const;
  bool fails_over_to_replica(const entry_builder&, partition_key,
                             const assignment&) const;
  way_out way_out_of(const entry_builder&, partition_key, const assignment&,
                     boot_time since) const;

  // ownership_serving.cpp
  bool serves_first(const shard_map&, region_id, node_id owner) const;
  bool must_stop(const entry_builder&, partition_key, const assignment&) const;
  void add_serving_facts(entry_builder&);
  void add_retries(entry_builder&);

  // ownership_placement.cpp
  bool add_region(entry_builder&, const region_record&);
  static bool add_parked(entry_builder&, const region_record&, plan_under_way&);
  std::uint32_t add_assignments(entry_builder&, const region_record&,
                                plan_under_way&, std::size_t starting,
                                std::map<std::string, proto::Assign>& by_cause);
  boot_time add_moves(entry_builder&, const region_record&, plan_under_way&,
                      std::map<std::string, proto::Pause>& by_cause);
  plan_under_way* current_plan(entry_builder&, const region_record&);
  bool follows(plan_under_way&, partition_key, const shard_map&) const;
  bool is_awaited(const entry_builder&, partition_key, const assignment&,
                  node_id planned) const;
  bool has_memory_for(entry_builder&, partition_key, node_id to) const;
  move_traffic count_traffic(const shard_map&) const;
  node_id elsewhere(const entry_builder&, const region_record&,
                    const plan_under_way&, partition_key, node_id planned,
                    const std::function<bool(node_id)>& closed) const;
  bool settled(const entry_builder&, const region_record&) const;

  // ownership_input.cpp
  bool takes_more(const region_record&, const node_record&) const;
  std::set<node_id> keyless(const region_record&, const shard_map&) const;
  std::set<node_id> without_capacity(const region_record&, const shard_map&,
                                     const std::set<node_id>& keyless) const;
  placement_input input_for(const region_record&, const shard_map&,
                            const region_loads::by_node& other) const;
  strategy_result strategy_of(const region_record&) const;

  leader_view& view_;
  const membership_planner& membership_;
  replica_planner& replicas_;
  strategies strategies_;
  std::map<region_id, region_work> work_;
  region_loads loads_;
  load_balancer balancer_{view_.load};
  parking parking_;
  crash_backoff crash_backoff_;
  failed_starts failed_starts_;
  postponed_moves postponed_;
  region_id next_region_; // is examined first
  boot_time next_overdue_{0};
  boot_time next_restarts_{0};
};

} // namespace troupe
