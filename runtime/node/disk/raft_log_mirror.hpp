#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/raft/types.hpp>

namespace troupe {

/// The expected content of the map's Raft files, from which damaged files are
/// rewritten. It shares its bytes with the core.
///
/// Threads: one.
class raft_log_mirror {
public:
  struct snapshot {
    raft::snapshot_meta meta;
    std::shared_ptr<const std::string> bytes; // null before the first snapshot
  };

  raft_log_mirror() = default;
  raft_log_mirror(snapshot first, std::vector<raft::entry> tail)
      : newest_(std::move(first)), entries_(std::move(tail)) {}

  void written(const raft::persist_batch& batch) {
    if (batch.install) {
      newest_ = std::exchange(
          received_[received_[1].meta == *batch.install ? 1 : 0], {});
      entries_.clear();
    }
    while (batch.truncate_from && !entries_.empty()
           && entries_.back().index >= *batch.truncate_from)
      entries_.pop_back();
    entries_.insert(entries_.end(), batch.append.begin(), batch.append.end());
  }
  /// A snapshot of the node's own map.
  void saved(snapshot next) {
    newest_ = std::move(next);
    std::erase_if(entries_,
                  [&](auto& one) { return one.index <= newest_.meta.index; });
  }
  /// A snapshot from the leader, which takes effect when it is installed.
  void stored(snapshot next) {
    received_[0] = std::exchange(received_[1], std::move(next));
  }

  const snapshot& newest() const { return newest_; }
  /// The entries after the `newest` snapshot.
  const std::vector<raft::entry>& entries() const { return entries_; }

private:
  snapshot newest_;
  std::array<snapshot, 2> received_; // as many as the store keeps
  std::vector<raft::entry> entries_;
};

} // namespace troupe
