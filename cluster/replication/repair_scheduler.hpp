#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/chunk_assembler.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::replication {

/// Requests one chunk of a snapshot that repairs a replica.
struct repair_request {
  node_id to;
  std::uint64_t serial = 0; // the same for all chunks
  repair_need need;
  std::uint64_t offset = 0;
};

struct repair_response {
  std::uint64_t serial = 0;
  std::uint64_t offset = 0;
  std::uint64_t total = 0; // 0: the node has no such snapshot
  std::string_view chunk = {};
  entry_id committed = {}; // in that case, its last committed entry
  entry_id streamed =
      {}; // the snapshot's last entry, if it may be written in pieces
};

/// Chooses the nodes to ask for unreadable partitions: one partition and one
/// node at a time. Entries with the same id are identical everywhere, so any
/// node that has them will do. Rounds that leave unreadable data back off.
///
/// In:         unreadable partitions; repair responses.
/// Out:        repair requests; snapshots; failed repairs.
/// Invariants: [INV-KEEP-15] in cluster/README.md.
/// Threads:    none of its own.
class repair_scheduler {
public:
  /// Serials start after `serial`, so that responses to an earlier incarnation
  /// match none. A partition is skipped if it `is_intact` when its turn comes.
  repair_scheduler(std::uint64_t serial,
                   std::function<bool(partition_key)> is_intact)
      : is_intact_(std::move(is_intact)), serial_(serial) {}

  /// A round is in progress.
  bool is_active() const { return !needs_.empty(); }
  bool may_begin(boot_time now) const {
    return !is_active() && now >= next_round_;
  }
  /// Begins a round.
  void begin(const std::vector<repair_need>& needs, std::vector<node_id> nodes);

  /// Returns nothing while a response is pending, or after the round.
  std::optional<repair_request> next(boot_time now);
  /// Returns the snapshot after its last chunk, or each piece if it is
  /// streamed.
  std::optional<chunked_snapshot> receive(boot_time now,
                                          const repair_response& response);
  std::vector<partition_key> take_failed() {
    return std::exchange(failed_, {});
  }
  /// Commits that other nodes reported beyond the requested entries. Those
  /// nodes may have compacted the earlier entries.
  std::vector<repair_need> take_commits() {
    return std::exchange(commits_, {});
  }

private:
  static constexpr boot_time first_pause = std::chrono::seconds{1};
  static constexpr boot_time first_timeout = std::chrono::seconds{5};

  void select_node(std::size_t node);
  void finish_partition(boot_time now);

  std::function<bool(partition_key)> is_intact_;
  std::deque<repair_need> needs_; // the first is being requested
  std::vector<node_id> nodes_;    // the last successful source first
  std::size_t node_index_ = 0;
  std::uint64_t serial_;
  std::optional<boot_time> requested_at_; // of the pending chunk
  chunk_assembler bytes_;
  std::vector<partition_key> failed_;
  std::vector<repair_need> commits_;
  std::set<partition_key> received_; // in the last round
  bool any_failed_ = false;          // in this round
  bool any_timed_out_ = false;       // in this round
  boot_time next_round_{0};
  boot_time pause_ = first_pause;
  boot_time timeout_ = first_timeout;
};

} // namespace troupe::replication
