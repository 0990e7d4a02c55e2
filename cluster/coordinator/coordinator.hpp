#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/coordinator/membership_planner.hpp>
#include <troupe/cluster/coordinator/ownership_planner.hpp>
#include <troupe/cluster/coordinator/replica_planner.hpp>
#include <troupe/cluster/coordinator/split_planner.hpp>

namespace troupe {

/// The hint of a command that was lost with its leader.
inline constexpr const char* may_still_hold =
    "the command may still take effect whenever a leader is elected: check the "
    "shard map then";

/// What would come of a change of a region.
struct region_trial {
  proto::CommandReply reply; // a refusal, or a plan
  std::string change;        // what would be another; empty: nothing
};

/// What the leader of the coordinator group decides.
///
/// It validates requests, and builds the next entry of the log from them and
/// from its planners' commands. It keeps no state that another leader could not
/// derive from the map and the heartbeats.
///
/// View:       one node; every node has one, the leader's is asked.
/// In:         heartbeats with facts, requests, applied changes, time.
/// Out:        proposals, one at a time; answers to requests.
/// Invariants: [INV-COORD-1..13] in cluster/README.md.
/// Errors:     refusals as answers.
/// Threads:    none of its own.
class coordinator {
public:
  /// Asks for weights on behalf of lists of keys.
  static constexpr std::string_view by_keys = "its keys";
  /// The requester of a move whose only purpose is to end a quarantine.
  static constexpr std::string_view by_replica = "a keeper that can read it";

  using strategies = ownership_planner::strategies;

  /// `own` are the user's strategies; others are made by name.
  coordinator(cluster_settings settings, strategies own);
  coordinator(const coordinator&) = delete;
  coordinator& operator=(const coordinator&) = delete;

  /// What it does from now on goes by these: see `adjusted`.
  void adjust(const cluster_settings& next);

  /// This node leads from now on; `base` as in `failure_detector`.
  void lead(boot_time now, boot_time base, const shard_map& map);
  /// This node did not run for so long: that is held against nobody.
  void stood_still(boot_time now, boot_time span) {
    view_.stood_still(now, span);
  }
  /// It leads no more. Requests that wait are answered with not_leader.
  void retire();

  /// A heartbeat, with the facts that the sender has to tell, or a part of
  /// them; `applied`: the version of its map that they are about.
  void heard(boot_time now, node_id from, incarnation started,
             log_index applied, const proto::Facts& facts,
             const shard_map& map);
  /// What the node's program names: see `named_keys`.
  void names_keys(node_id from, named_keys::fingerprints keys);
  named_keys::others other_keys(boot_time now, const shard_map& map) {
    return view_.named_keys.look(now, map);
  }
  void measured(boot_time now, node_id from, const proto::NodeLoad& load,
                const shard_map& map);
  outage_set outages() const { return view_.reports.outages(); }
  std::vector<node_id> full_nodes() const { return view_.reports.full_nodes(); }
  /// The largest node whose partitions would not fit into the memory of the
  /// others. None if there is no such node, or this node does not lead.
  node_id largest_unabsorbable(const shard_map& map) const;

  /// The newest level of the map that the node's release reads.
  void reads(node_id node, std::uint32_t level) {
    view_.reports.set_level(node, level);
  }
  /// A heartbeat of this node has come since this one leads.
  bool has_heard(node_id node) const { return view_.detector.has_heard(node); }
  /// As in `failure_detector`.
  void acknowledges(node_id node, boot_time now) {
    view_.detector.acknowledges(node, now);
  }
  /// See `link_checks`.
  std::vector<link_checks::pair> take_link_checks() {
    return view_.links.take_due();
  }
  void link_checked(boot_time now, link_checks::pair ends, boot_time asked_at);
  /// Facts between two heartbeats.
  void told(node_id from, const proto::Facts& facts, const shard_map& map);
  /// The node begins nothing any more: its lease needs no waiting for.
  void released(node_id from) { view_.detector.released(from); }
  void request(boot_time now, command_origin from,
               const proto::CommandRequest& what, const shard_map& map);

  /// What would come of the command in this map. Any node can say it.
  region_trial try_region(const proto::ConfigureRegion& what, shard_map map,
                          boot_time now = boot_time::max()) const;
  /// The moves that a drain of this node would make, or its refusal.
  proto::CommandReply try_drain(node_id node, shard_map map,
                                boot_time now) const;

  /// The map has changed. On every node.
  void applied(boot_time now, const troupe::applied& what,
               const shard_map& map);
  /// The map was replaced.
  void restored(boot_time now, const shard_map& map);

  /// The next entry, if there is anything to say. The owner calls again when
  /// it is applied, or when time has passed.
  std::optional<proposal> next(boot_time now, std::uint64_t time_us,
                               const shard_map& map,
                               const raft::configuration& members);

  /// The results of a proposal's commands.
  void done(const proposal& what, log_index at,
            const std::vector<command_result>& results);
  /// A proposal whose fate is not known, or that was refused.
  void failed(const proposal& what, errc code);

  std::vector<command_answer> take_answers() {
    return std::exchange(commands_.answers, {});
  }

  /// Nodes that have given everything away and wait to be let go.
  const std::set<node_id>& leaving() const { return membership_.leaving(); }
  bool suspected(node_id id, boot_time now, const shard_map& map) const {
    return view_.suspected(id, now, map);
  }
  /// The node was busy for so long with what it applied at a time, `rows`
  /// partitions. Others wait for their echoes meanwhile: entries become smaller
  /// until it takes a twentieth of a lease at most.
  void took(boot_time time, std::size_t rows);
  /// Something is under way that time alone may take further.
  bool is_busy() const { return replicas_.is_scanning() || has_work(); }
  /// Partitions that have had an owner and have none, and since when. On every
  /// node.
  const std::map<partition_key, boot_time>& ownerless() const {
    return view_.under_way.stranded();
  }
  /// Very many of them are getting owners: a look at each would hold that up.
  bool starts_many(boot_time now) const {
    return view_.under_way.many_start(now - std::chrono::seconds{1});
  }
  /// On every node.
  const failed_starts& starts_that_failed() const {
    return ownership_.starts_that_failed();
  }
  /// Nodes that have been down for less than `voter_grace`, and have not
  /// drained and stopped.
  std::set<node_id> expected_back(boot_time now, const shard_map& map) const;
  /// No node has come, and no region changed, for a while.
  bool is_settled(boot_time now) const { return view_.is_settled(now); }

  const stopped_nodes& stopped() const { return view_.stopped; }

private:
  void on_plan(boot_time now, command_origin from, const proto::PlanRequest&,
               const std::string& cause, const shard_map&);
  void on_move(boot_time now, command_origin from, const proto::MoveRequest&,
               const std::string& cause, const shard_map&,
               bool without_state = false);
  void on_assign(boot_time now, command_origin from, const proto::Assign&,
                 const std::string& cause, const shard_map&);
  bool is_kept(partition_key key, const shard_map& map) const;
  failure accept_loss(boot_time now, proto::PartitionRow&,
                      const shard_map&) const;
  void prepare_containment(proto::MapCommand&, const std::string& cause) const;
  failure weights_refusal(const proto::ConfigureRegion&,
                          const shard_map&) const;
  static failure size_refusal(std::size_t bytes);
  failure region_refusal(const proto::ConfigureRegion&, const shard_map&) const;
  failure start_refusal(const proto::CommandRequest&, const shard_map&) const;
  failure level_refusal(proto::RaiseLevel&, const shard_map&) const;
  static void add_rows(proto::CommandReply& to, const region_record&,
                       const placement_plan&, const shard_map&);

  void add_requests(entry_builder&);
  bool refuses_for_link(const entry_builder& b, const queued_command& what);
  void refuse_without_link(command_origin from, node_id target, node_id other,
                           const shard_map& map);
  bool is_early(const entry_builder&, queued_command&);
  void refuse_without_state(command_origin from, const proto::PartitionRow&,
                            const shard_map&);

  bool has_work() const;
  void note_memory(node_id from, const proto::Facts&, const shard_map&);
  void look_at_all(boot_time now, const shard_map& map);
  void look_at_nodes(boot_time now, const shard_map& map);

  leader_view view_;
  std::size_t entry_max_; // partitions that one entry changes
  bool leading_ = false;
  command_queue commands_;
  membership_planner membership_;
  replica_planner replicas_;
  ownership_planner ownership_;
  split_planner splits_{view_};
};

} // namespace troupe
