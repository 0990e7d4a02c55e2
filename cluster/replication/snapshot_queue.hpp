#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include <troupe/cluster/replication/log_write.hpp>

namespace troupe::replication {

/// Snapshots on their way into the log. They are written in chunks, so that
/// entries can pass between the chunks.
///
/// An initial snapshot is the state that an actor starts from when the log
/// lacks it. It is not replicated, and the actor's entries wait for its end.
///
/// Threads: none of its own.
class snapshot_queue {
public:
  /// `writes_ahead` queued log writes contain older entries, and go first.
  void add(chunked_snapshot chunks, std::size_t writes_ahead);
  void add_initial(chunked_snapshot chunks, std::size_t writes_ahead);
  void queued_write_begins() { ++writes_begun_; }
  void cancel(partition_key key);

  bool empty() const { return queue_.empty(); }
  bool contains(partition_key key) const;
  bool has_initial() const { return !waiting_entries_.empty(); }
  /// Null unless the partition has an unfinished initial snapshot.
  log_write* waiting_entries(partition_key key);

  bool has_chunk(const replica_tracker& replicas) const;
  void take_chunks(log_write& to, replica_tracker& replicas,
                   const std::function<bool(partition_key)>& is_owned);
  /// Completes an initial snapshot at once if the record is a later owner's,
  /// because that record builds on the snapshot. [INV-KEEP-10]
  void finish_initial_before(const log_record& record,
                             const std::function<log_write&()>& next_write);
  /// Moves snapshots that wait for a slow replica behind the others.
  void reorder(const replica_tracker& replicas);

private:
  struct snapshot {
    chunked_snapshot chunks;
    bool is_initial = false;
    std::uint64_t first_write = 0;

    bool may_proceed(const replica_tracker& replicas) const {
      return is_initial || replicas.can_add_chunk(chunks.key());
    }
  };

  void drop_superseded();
  void release_entries(partition_key key, log_write& to);

  std::deque<snapshot> queue_; // initial snapshots first
  std::map<partition_key, log_write> waiting_entries_;
  std::uint64_t writes_begun_ = 0;
  std::size_t size_after_cleanup_ = 0;
};

} // namespace troupe::replication
