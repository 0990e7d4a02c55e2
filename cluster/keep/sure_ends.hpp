#pragma once

#include <map>

#include <troupe/cluster/keep/outline.hpp>

namespace troupe::keep {

/// Where partitions ended in a log of which some writes cannot be read.
///
/// A row of events is written only as the next of its partition, and its name
/// stands for all that is before it. So one behind the last hole tells all that
/// the log had, whatever was in the holes. Of a partition without one, a hole
/// may have had the newest events.
///
/// In:      rows and holes, in the order in which they were written.
/// Threads: none of its own.
class sure_ends {
public:
  void add(const row& what) {
    if (!any_hole_ || what.what == row::kind::kept)
      return;
    if (what.what == row::kind::events) {
      ends_[what.key] = {what.epoch, what.number};
      return;
    }
    auto end = ends_.find(what.key);
    if (end != ends_.end()
        && (what.what != row::kind::state || what.epoch > end->second.epoch
            || what.number > end->second.number))
      ends_.erase(end);
  }

  void add_hole() {
    any_hole_ = true;
    ends_.clear();
  }

  bool any_hole() const { return any_hole_; }

  /// Whether a hole may have had events that this copy lacks.
  bool may_lack(partition_key key, const outline& copy) const {
    auto end = ends_.find(key);
    return any_hole_
           && (end == ends_.end()
               || copy.epoch_of(end->second.number) != end->second.epoch);
  }

  /// Whether the log went on beyond the end of this copy.
  bool goes_beyond(partition_key key, row_name last) const {
    auto end = ends_.find(key);
    return end != ends_.end() && last < end->second;
  }

private:
  bool any_hole_ = false;
  std::map<partition_key, row_name> ends_;
};

} // namespace troupe::keep
