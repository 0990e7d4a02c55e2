#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/handoff/kept_state.hpp>
#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::replication {

/// The snapshots of a node's durable partitions. A snapshot contains only
/// committed entries and names the last one. [INV-KEEP-9]
///
/// Threads: any. `load`, `export_snapshot` and `has_lost` block.
class state_store {
public:
  virtual ~state_store() = default;

  /// The latest snapshot, followed by the log entries after it.
  virtual state_on_disk load(partition_key key) const = 0;
  /// For a start on this node. If the entity store has the partition, the
  /// result is only a checkpoint, and the actor calls `resolve`.
  virtual state_on_disk reference(partition_key key) const { return load(key); }
  /// As `load`, without the records that an owner reads on demand.
  virtual state_on_disk resolve(partition_key key) const { return load(key); }
  /// The size of the data that `load` would read.
  virtual std::uint64_t bytes(partition_key key) const = 0;
  /// The rest of a snapshot will not arrive. Call it between two appends, on
  /// the thread that completes them.
  virtual void discard_partial_snapshot(partition_key) {}

  /// Null if the requested entry is absent or unreadable.
  virtual state_stream export_snapshot(const repair_need&) const { return {}; }
  /// Queues another node's snapshot, or its next piece, to replace unreadable
  /// data.
  virtual void import_snapshot(chunked_snapshot) {}
  virtual std::size_t queued_import_bytes() const { return 0; }

  /// The partition is stored here, without known corruption.
  virtual bool seems_intact(partition_key) const { return false; }
  /// Verifies the partition by reading it, if any file is corrupt.
  virtual bool has_lost(partition_key) const { return false; }
  /// The entity store is being rebuilt.
  virtual bool is_repairing() const { return false; }
  /// The large partitions whose copies have not reached the entity store yet.
  virtual std::vector<partition_key> loading() const { return {}; }
  virtual bool has_unreadable() const { return false; }
  virtual std::vector<repair_need> unreadable() const { return {}; }
};

} // namespace troupe::replication
