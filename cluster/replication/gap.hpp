#pragma once

#include <memory>
#include <vector>

#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::replication {

/// The entries up to `last_index` that a follower is missing.
struct gap {
  /// Where the next read of a large gap continues.
  struct cursor {
    state_stream snapshot; // null: entries come next
    std::vector<entry_id>
        epoch_ends; // of the follower, after the earlier reads
  };

  partition_key key;
  node_id node;
  std::vector<entry_id> epoch_ends;
  std::uint64_t last_index = 0;
  std::uint64_t sequence = 0; // of the rejected request
  std::shared_ptr<cursor>
      rest{}; // null before the first and after the last read
  bool blocks_commits = false;
};

} // namespace troupe::replication
