#pragma once

#include <map>

#include <troupe/cluster/replication/log_summary.hpp>

namespace troupe::replication {

/// Finds the partitions whose last entry is certain in a log with holes, that
/// is, with unreadable writes.
///
/// An entry is written only as its partition's next, and its id determines all
/// its predecessors. So an entry after the last hole shows what the log had.
/// For a partition without one, a hole may have held the newest entries.
///
/// In:      records and holes, in the order in which they were written.
/// Threads: none of its own.
class certain_ends {
public:
  void add(const log_record& record) {
    if (!any_hole_ || record.type == log_record::kind::commit)
      return;
    if (record.type == log_record::kind::entry) {
      ends_[record.key] = {record.epoch, record.index};
      return;
    }
    auto end = ends_.find(record.key);
    if (end != ends_.end()
        && (record.type != log_record::kind::snapshot
            || record.epoch > end->second.epoch
            || record.index > end->second.index))
      ends_.erase(end);
  }

  void add_hole() {
    any_hole_ = true;
    ends_.clear();
  }

  bool any_hole() const { return any_hole_; }

  /// Whether a hole may have held entries that `log` lacks.
  bool may_lack(partition_key key, const log_summary& log) const {
    auto end = ends_.find(key);
    return any_hole_
           && (end == ends_.end()
               || log.epoch_of(end->second.index) != end->second.epoch);
  }

  /// Whether the damaged log continued after `last`.
  bool goes_beyond(partition_key key, entry_id last) const {
    auto end = ends_.find(key);
    return end != ends_.end() && last < end->second;
  }

private:
  bool any_hole_ = false;
  std::map<partition_key, entry_id> ends_;
};

} // namespace troupe::replication
