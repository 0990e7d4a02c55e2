#pragma once

#include <algorithm>
#include <cstdint>

namespace troupe::replication {

/// Decides when a snapshot should replace a partition's log entries.
struct snapshot_schedule {
  std::uint64_t snapshot_bytes = 0;
  std::uint64_t entry_bytes = 0; // after that snapshot
  std::uint64_t last_index = 0;  // in this actor's last snapshot
  bool is_requested = false;

  /// The entries outweigh the snapshot, so at most twice their size is written.
  /// A small snapshot waits for more entries, but not for many, because each
  /// entry is a separate read at the next start.
  std::uint64_t threshold() const {
    return std::max(
        snapshot_bytes,
        std::clamp<std::uint64_t>(8 * snapshot_bytes, 8u << 10, 64u << 10));
  }
  /// Only one snapshot waits for its commit at a time.
  bool is_due(std::uint64_t threshold, std::uint64_t committed) const {
    return (entry_bytes > threshold || is_requested) && committed >= last_index;
  }
  /// A failed attempt may cost as much as the whole state, so the distance to
  /// the next attempt doubles.
  void attempted() {
    snapshot_bytes += entry_bytes;
    entry_bytes = 0;
    is_requested = false;
  }
};

} // namespace troupe::replication
