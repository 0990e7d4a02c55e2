#pragma once

#include <string_view>

#include <test/expose.hpp>
#include <test/model/digest.hpp>
#include <troupe/cluster/replication/replicator.hpp>

/// What the digest of a state has of the objects that the model drives. Times
/// are not in it: the model has none.
namespace troupe::model {

TROUPE_FIELD(summary_epochs, replication::log_summary, epochs_)
TROUPE_FIELD(summary_snapshot, replication::log_summary, snapshot_)
TROUPE_FIELD(tracker_partitions, replication::replica_tracker, partitions_)
TROUPE_FIELD(tracker_peers, replication::replica_tracker, peers_)
TROUPE_FIELD(follower_replicas, replication::follower, replicas_)
TROUPE_FIELD(follower_starts, replication::follower, starts_)
TROUPE_FIELD(replicator_log_tail, replication::replicator, log_tail_)
TROUPE_FIELD(replicator_snapshots, replication::replicator, snapshots_)
TROUPE_FIELD(replicator_queued, replication::replicator, queued_)
TROUPE_FIELD(replicator_current, replication::replicator, current_)
TROUPE_FIELD(replicator_deferred, replication::replicator, deferred_)
TROUPE_FIELD(snapshots_queue, replication::snapshot_queue, queue_)
TROUPE_FIELD(snapshots_writes, replication::snapshot_queue, writes_begun_)

inline void add(digester& d, const replication::entry_id& x) {
  d.add(x.epoch, x.index);
}

inline void add(digester& d, const replication::log_summary& x) {
  add(d, field<summary_snapshot>(x));
  d.add(x.last().index, x.committed(), field<summary_epochs>(x).size());
  for (auto& [first, epoch] : field<summary_epochs>(x))
    d.add(first, epoch);
}

inline void add(digester& d, const replication::gap& x) {
  d.add(x.node, x.last_index, x.sequence, x.epoch_ends.size());
  for (auto& name : x.epoch_ends)
    add(d, name);
}

inline void add(digester& d, const replication::replica_tracker& x) {
  auto add_load = [&](auto& load) {
    d.add(std::string_view{load.records}, load.last_indexes.size());
    for (auto& [key, number] : load.last_indexes)
      d.add(number);
  };
  for (auto& [key, part] : field<tracker_partitions>(x)) {
    add(d, part.last);
    d.add(part.synced, part.committed, part.learner, part.is_running,
          part.owner_in_sync, part.owner_is_learner, part.is_fully_replicated,
          part.is_announced, part.removed.size(), part.followers.size());
    for (auto node : part.removed)
      d.add(node);
    for (auto& one : part.followers)
      d.add(one.node, one.state, one.is_required, one.is_ahead, one.matched,
            one.first_sequence, one.buffered.has_value(),
            one.buffered ? *one.buffered : std::string_view{});
  }
  d.add(field<tracker_partitions>(x).size());
  for (auto& [node, to] : field<tracker_peers>(x)) {
    d.add(node, to.connected, to.next_sequence, to.pending.size(),
          to.inflight.size(), to.gaps.size());
    for (auto& one : to.gaps)
      add(d, one);
    for (auto& one : to.pending)
      add_load(one);
    for (auto& one : to.inflight) {
      d.add(one.sequence);
      add_load(one.content);
    }
  }
}

inline void add(digester& d, const replication::follower& x) {
  for (auto& [key, part] : field<follower_replicas>(x)) {
    d.add(part.owner, part.owner_epoch, part.is_loaded, part.incoming_bytes);
    if (part.is_loaded)
      add(d, part.log);
  }
  for (auto& [key, start] : field<follower_starts>(x))
    if (start.may_yield)
      d.add(start.source_epoch);
}

inline void add(digester& d,
                const std::vector<replication::rejected_append>& misfits) {
  for (auto& one : misfits) {
    d.add(one.is_stale, one.epoch_ends.size());
    for (auto& name : one.epoch_ends)
      add(d, name);
  }
}

inline void add(digester& d, const replication::log_write& x) {
  d.add(x.barriers, x.own_entries.size(), x.acknowledgements.size());
  for (auto& part : x.parts)
    d.add(std::string_view{part});
  for (auto& one : x.own_entries)
    add(d, one.second);
  for (auto& one : x.acknowledgements) {
    d.add(one.to, one.report.sequence);
    add(d, one.report.rejections);
  }
}

inline void add(digester& d, const replication::replicator& x) {
  add(d, x.replicas());
  add(d, field<replicator_log_tail>(x));
  d.add(x.is_open(), x.is_writing(), x.queued_writes());
  if (x.is_writing())
    add(d, field<replicator_current>(x)->content);
  for (auto& one : field<replicator_queued>(x))
    add(d, one);
  for (auto& one : field<replicator_deferred>(x))
    d.add(one.from, one.sequence, std::string_view{one.records});
  auto& snapshots = field<replicator_snapshots>(x);
  for (auto one : field<snapshots_queue>(snapshots)) {
    add(d, one.chunks.last());
    d.add(one.chunks.take().body,
          one.first_write > field<snapshots_writes>(snapshots) + 1);
  }
}

} // namespace troupe::model
