#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <boost/container/small_vector.hpp>

#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::replication {

/// How an entry relates to a replica's log.
enum class log_match : std::uint8_t {
  next,      // it can be appended
  duplicate, // the log has it
  gap,       // the log lacks its predecessor
  stale,     // a later owner has written, or it would undo a commit
};

/// The (epoch, index) ranges of one replica's log: the end of its latest
/// snapshot, and the entries after it.
///
/// Invariants: [INV-KEEP-6] in cluster/README.md.
class log_summary {
public:
  std::uint64_t snapshot_index() const { return snapshot_.index; }
  entry_id last() const {
    return {epochs_.empty() ? snapshot_.epoch : epochs_.back().epoch, last_};
  }
  /// The highest index known to be committed. It is never truncated.
  std::uint64_t committed() const { return committed_; }
  void commit(std::uint64_t index) {
    committed_ = std::max(committed_, std::min(index, last_));
  }
  /// Zero if the entry is absent or precedes the snapshot's last entry.
  troupe::epoch epoch_of(std::uint64_t index) const;
  /// The snapshot's last entry, then the last entry of each epoch after it.
  std::vector<entry_id> epoch_ends() const;

  /// The last index shared with a log that has these `epoch_ends`; 0 if there
  /// is none, or it precedes the snapshot's last entry.
  std::uint64_t common_index(const std::vector<entry_id>& ends) const;

  /// Whether that log has more entries of this epoch.
  bool is_behind(const std::vector<entry_id>& ends,
                 troupe::epoch in_epoch) const;

  log_match match(const log_record& entry) const;
  /// Appends `count` consecutive entries and truncates conflicting ones.
  /// `entry` is the first, and must match as `next`.
  void add(const log_record& entry, std::size_t count = 1);
  /// Returns false if the snapshot is obsolete.
  bool add_snapshot(entry_id covered);
  /// Removes the entries from this index on.
  void truncate(std::uint64_t index);
  /// Sets the predecessor of the first entry.
  void start_after(entry_id previous) {
    snapshot_ = previous;
    last_ = committed_ = previous.index;
  }

private:
  entry_id snapshot_;
  std::uint64_t last_ = 0;
  std::uint64_t committed_ = 0;
  // The first index of an epoch, among the entries after the snapshot.
  struct epoch_start {
    std::uint64_t first;
    troupe::epoch epoch;
  };
  boost::container::small_vector<epoch_start, 1> epochs_;
};

} // namespace troupe::replication
