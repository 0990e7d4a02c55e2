#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include <troupe/cluster/map/partition_map.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/replication/log_summary.hpp>

namespace troupe::replication {

/// The location of a record's body in the log's files.
struct record_location {
  std::uint32_t file = 0;
  std::uint32_t offset = 0;
  std::uint32_t bytes = 0;
  std::uint32_t checksum = 0;

  friend bool operator==(const record_location&,
                         const record_location&) = default;
};

/// One partition in a node's log: its latest snapshot and the entries after it.
struct partition_log {
  struct stored_snapshot {
    std::vector<record_location> chunks; // empty without a snapshot
    std::uint64_t bytes = 0;
  };
  log_summary summary;
  stored_snapshot snapshot;
  std::vector<record_location> entries; // in index order
  std::uint64_t entry_bytes = 0;
};

/// Locates the live records of a node's log, and counts their bytes.
///
/// In:         records, in the order in which they were written.
/// Threads:    none of its own.
class record_index {
public:
  /// Ignores an entry that is not `log_match::next`, and a snapshot chunk that
  /// does not continue the previous chunk.
  void add(const log_record& record, record_location location);
  /// Prefetches for an `add` to this partition.
  void warm(partition_key key) const { partitions_.warm(key); }
  /// The second stage of that prefetch.
  void warm_end(partition_key key) const {
    if (auto* found = partitions_.find(key))
      prefetch(found->stored.entries.data() + found->stored.entries.size());
  }

  /// Null if the log has no data of the partition.
  const partition_log* find(partition_key key) const;
  entry_id last(partition_key key) const;
  std::vector<partition_key> partitions() const;
  /// Begins the replay of the log. Compaction has removed old files, so a
  /// partition's entries may precede the snapshot that they follow logically.
  void begin_recovery() { is_recovering_ = true; }
  /// Ends the replay and discards partial snapshots. Returns false if some
  /// partition's snapshot is missing.
  bool end_recovery();
  /// The last index of the snapshot that is being written, or 0.
  std::uint64_t partial_snapshot_index(partition_key key) const;
  /// Discards those with no chunk after this file, provided that the log has
  /// the entries that they cover.
  void discard_partial_snapshots(std::uint32_t file);
  void discard_partial_snapshot(partition_key key);

  std::uint64_t live_bytes() const { return live_bytes_; }
  std::uint64_t largest_partition_bytes() const;
  /// The partitions with live data in files up to this one.
  std::vector<partition_key> in_files_through(std::uint32_t file) const;
  bool is_in_files_through(partition_key key, std::uint32_t file) const;

private:
  struct partial_snapshot {
    entry_id last;
    std::uint64_t total = 0;
    partition_log::stored_snapshot snapshot;
    log_record::kind type{};

    /// The total of a streamed snapshot grows with each piece.
    bool continues_with(const log_record& chunk) const {
      return last == entry_id{chunk.epoch, chunk.index}
             && snapshot.bytes == chunk.offset
             && (total == chunk.total
                 || (total == chunk.offset + 1 && type == chunk.type));
    }
  };
  struct indexed_partition {
    replication::partition_log stored;
    partial_snapshot partial;
    // During recovery: entries whose predecessors were in a removed file. A
    // later snapshot connects them, or they are all truncated.
    rare<replication::partition_log> detached;
  };

  void add_chunk(indexed_partition& to, const log_record& record,
                 record_location location);
  void add_entry(indexed_partition& to, const log_record& record,
                 record_location location);
  void append(partition_log& to, const log_record& record,
              record_location location);
  void truncate(partition_log& log, std::uint64_t from_index);
  void clear(partition_log& log);
  void drop_detached(indexed_partition& partition);
  void shrink(partition_log& from, std::size_t count);
  void release(partition_log::stored_snapshot& snapshot);
  void discard(partial_snapshot& partial);

  partition_map<indexed_partition> partitions_;
  std::uint64_t live_bytes_ = 0;
  bool is_recovering_ = false;
};

} // namespace troupe::replication
