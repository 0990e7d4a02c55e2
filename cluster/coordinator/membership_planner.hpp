#pragma once

#include <map>
#include <set>
#include <string>

#include <troupe/cluster/coordinator/entry_builder.hpp>
#include <troupe/cluster/coordinator/leader_view.hpp>

namespace troupe {

/// Partitions have stopped or are stopping for the restart of this node, or of
/// any node if `id` is empty.
bool awaits_return(const shard_map& map, node_id id = {});

/// An unassigned durable partition can recover only from this node's disk.
bool is_recovery_source(const shard_map& map, node_id id);

/// Decides when nodes are up, down, released or forgotten.
///
/// Invariants: [INV-COORD-4], [INV-COORD-7] in cluster/README.md.
/// Threads:    none of its own.
class membership_planner {
public:
  struct leave_progress {
    bool awaits_moves = false; // a leaving node still owns partitions
    bool rest_changed = false; // see `is_resting`
  };

  membership_planner(leader_view& view, command_queue& commands)
      : view_(view), commands_(commands) {}

  void request_start(node_id node, queued_command command);
  void request_leave(boot_time now, command_origin from);
  void on_forget(command_origin from, const proto::ForgetRequest&,
                 const std::string& cause, const shard_map&);
  void forget_refused(node_id, const shard_map&);
  /// A newcomer with a crashed node's name ends that node's `crash_grace`.
  failure check_replacement(const proto::MapCommand&, const shard_map&);

  void nodes_changed(const shard_map& map);
  void forget_leave(node_id id) {
    leaves_.erase(id);
    leaving_.erase(id);
  }
  void retire();

  void add_removals(entry_builder&);
  void add_nodes(entry_builder&);
  leave_progress add_leaves(entry_builder&);

  /// The node has asked to leave, and gets no more partitions.
  bool is_leaving(node_id id) const { return leaves_.contains(id); }
  /// Those of them that own nothing any more.
  const std::set<node_id>& leaving() const { return leaving_; }
  /// The majority is about to stop, so all partitions are saved in place.
  bool is_resting() const { return resting_; }
  bool has_work() const {
    return resting_ || !starting_nodes_.empty() || !leaves_.empty()
           || !view_.away.restarting.empty() || !view_.away.joining.empty();
  }

private:
  struct leave_request {
    command_origin from;
    boot_time since;
    boot_time ready = boot_time::max(); // since nothing else delays it
  };
  struct leave_round;

  void enqueue_forget(command_origin from, const node_record&,
                      const std::string& cause);
  static void add_intent(entry_builder&, const node_record&, proto::Intent,
                         const char* cause);
  static void add_down(entry_builder&, const node_record&, const char* cause,
                       command_origin asked_by = {});

  // membership_leaves.cpp
  leave_round begin_leaves(const entry_builder&) const;
  void add_leave(entry_builder&, node_id, leave_round&);
  void add_left(entry_builder&, const node_record&);
  void add_stopped(entry_builder&, node_id);
  void add_vote(entry_builder&, node_id, leave_round&);
  void add_last_vote(entry_builder&, node_id);
  std::set<node_id> needed_disks(const entry_builder&) const;
  bool any_is_about_to_ask(const entry_builder&) const;
  bool any_disk_is_awaited(const shard_map&) const;
  bool majority_is_in_doubt(const entry_builder&, node_id without) const;
  bool stays_voter(const entry_builder&, node_id) const;
  bool other_vote_goes(const entry_builder&, node_id than) const;
  bool is_at_rest(const entry_builder&) const;

  leader_view& view_;
  command_queue& commands_;
  std::map<node_id, queued_command> starting_nodes_; // an old lease may run
  std::map<node_id, leave_request> leaves_;
  std::set<node_id> leaving_;
  boot_time leave_requested_at_{0}; // the last request to leave
  bool resting_ = false;
  // Disks that an operator has given up. A new leader must be told again.
  std::map<node_id, incarnation> forgotten_;
  boot_time next_leaves_{0};
  boot_time next_failover_check_{0};
};

} // namespace troupe
