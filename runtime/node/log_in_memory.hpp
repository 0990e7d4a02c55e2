#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/raft/types.hpp>

namespace troupe {

/// What the files of the map are to hold, so that damaged ones can be written
/// anew. It shares its bytes with the core.
///
/// Threads: one.
class log_in_memory {
public:
  struct snapshot {
    raft::snapshot_meta meta;
    std::shared_ptr<const std::string> bytes; // null: there is none yet
  };

  log_in_memory() = default;
  log_in_memory(snapshot first, std::vector<raft::entry> behind)
      : newest_(std::move(first)), entries_(std::move(behind)) {}

  void written(const raft::persist_batch& what) {
    if (what.install) {
      newest_ = std::exchange(
          arrived_[arrived_[1].meta == *what.install ? 1 : 0], {});
      entries_.clear();
    }
    while (what.truncate_from && !entries_.empty()
           && entries_.back().index >= *what.truncate_from)
      entries_.pop_back();
    entries_.insert(entries_.end(), what.append.begin(), what.append.end());
  }
  /// One of the node's own map.
  void saved(snapshot what) {
    newest_ = std::move(what);
    std::erase_if(entries_,
                  [&](auto& one) { return one.index <= newest_.meta.index; });
  }
  /// One of the leader: it has no effect yet.
  void stored(snapshot what) {
    arrived_[0] = std::exchange(arrived_[1], std::move(what));
  }

  const snapshot& newest() const { return newest_; }
  /// Those behind it.
  const std::vector<raft::entry>& entries() const { return entries_; }

private:
  snapshot newest_;
  std::array<snapshot, 2> arrived_; // as many as the store keeps
  std::vector<raft::entry> entries_;
};

} // namespace troupe
