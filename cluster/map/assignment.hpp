#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/cause.hpp>
#include <troupe/cluster/map/containment.hpp>
#include <troupe/cluster/raft/types.hpp>
#include <troupe/cluster/rare.hpp>

namespace troupe {

using raft::log_index;

/// Where a partition stands. `paused` is not a stage of its own: a partition
/// that has stopped is `pausing` until the map names its next owner.
enum class stage : std::uint8_t { unassigned = 1, starting, running, pausing };

std::string_view to_string(stage x);

/// Whose disks have all that a durable partition has acknowledged.
struct replica_set {
  std::vector<node_id> nodes;
  node_id learner; // is to become one; none: nobody
  log_index changed_at;
  /// The partition began empty, and has released no output yet. [INV-KEEP-18]
  bool is_provisional = false;

  /// Those that have a copy, or get one.
  std::size_t places() const { return nodes.size() + (learner ? 1 : 0); }
  bool has(node_id node) const {
    return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
  }
};

/// Who owns a partition, since when, and what is happening to it.
struct assignment {
  troupe::stage stage = stage::unassigned;
  bool quarantined = false;   // failed to start too often, or is suspended
  bool parked = false;        // unassigned: no node has what it wants
  bool serves = false;        // pausing: until none of its handlers waits
  std::uint32_t failures = 0; // failed starts since it last ran
  std::uint32_t weight = 1;
  node_id owner;                 // none: unassigned
  incarnation owner_incarnation; // the start of the owner it was given to
  troupe::epoch epoch;           // of the last assignment, kept when it ends
  node_id target;                // pausing: the next owner; itself: a restart;
                                 // unassigned: where it failed last
  node_id source;                // starting: holds the state; none: empty
  troupe::epoch source_epoch; // of the actor that saved that state; also while
                              // unassigned, if a copy of one may be left
  log_index version;          // raft index of the last change
  std::uint64_t stage_time_us = 0; // wall clock of the leader, for people
  std::uint64_t move_time_us = 0;  // when its pausing began
  rare<std::string> failure;       // text of the last one
  rare<std::string> cause;         // of its move or assignment, until it runs
  rare<replica_set> replicas;      // of a durable region, once it had an owner
  rare<troupe::containment> containment;

  /// Routers send to its owner.
  bool is_open() const { return stage == troupe::stage::running || serves; }
  /// It stops, and is quarantined from then on.
  bool is_suspended() const {
    return containment && !containment->suspension.empty();
  }

  bool awaits_restore() const {
    return containment && containment->suspension == restore_reason;
  }
  static constexpr const char* restore_reason =
      "it awaits the restore of a backup";
  /// It has no owner, and gets none for now.
  bool is_set_aside() const { return quarantined || parked; }
  /// It has stopped, or is to stop, for its owner's restart.
  bool awaits_restart() const {
    return stage == troupe::stage::pausing && target == owner;
  }
  /// It is on its way to a keeper instead.
  bool is_handed_over() const {
    return stage != troupe::stage::unassigned
           && has_cause(cause_kind::owner_restarts);
  }
  bool has_cause(cause_kind kind) const {
    return cause && cause_of(*cause) == kind;
  }
  /// Its last start has failed for a disk.
  bool was_unreadable() const { return failure && is_unreadable(*failure); }
  static bool is_unreadable(std::string_view failure) {
    return failure.starts_with(unreadable_prefix);
  }
  /// Maps of earlier releases have these words, too.
  static constexpr const char* unreadable_prefix = "its state on ";
};

} // namespace troupe
