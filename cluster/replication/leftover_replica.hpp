#pragma once

#include <algorithm>
#include <tuple>
#include <vector>

#include <troupe/cluster/replication/log_summary.hpp>

namespace troupe::replication {

/// A replica of a partition that has lost its in-sync replicas, reduced to the
/// facts needed to choose the best one.
struct leftover_replica {
  entry_id last;
  entry_id committed;
  std::vector<entry_id> epoch_ends; // from `committed` on; empty: unknown

  static leftover_replica of(const log_summary& log) {
    leftover_replica out{log.last(),
                         {log.epoch_of(log.committed()), log.committed()},
                         log.epoch_ends()};
    std::erase_if(out.epoch_ends, [&](entry_id end) {
      return end.index < out.committed.index;
    });
    return out;
  }

  /// A later owner starts with all entries that an earlier one acknowledged,
  /// unless it started on an older copy of its disk and never ran.
  bool is_better(const leftover_replica& than) const {
    return than.lacks_commit_of(*this)
           || (!lacks_commit_of(than) && rank() > than.rank());
  }

private:
  // An epoch's first entry has no events. If it is alone and not known to be
  // committed, it must not outrank entries that may have been acknowledged.
  std::tuple<entry_id, entry_id, entry_id> rank() const {
    auto effective = last;
    for (auto end = epoch_ends.rbegin(); end != epoch_ends.rend(); ++end)
      if (end->index + 1 == effective.index && end->epoch != effective.epoch)
        effective = *end;
    return {effective, last, committed};
  }

  bool lacks_commit_of(const leftover_replica& other) const {
    return !epoch_ends.empty() && other.committed > committed
           && std::ranges::none_of(epoch_ends, [&](entry_id end) {
                return end.epoch == other.committed.epoch
                       && end.index >= other.committed.index;
              });
  }
};

} // namespace troupe::replication
