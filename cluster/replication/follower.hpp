#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/map/partition_map.hpp>
#include <troupe/cluster/replication/replica_tracker.hpp>

namespace troupe::replication {

/// The follower's side of replication: decides which records to accept.
///
/// In:         append requests; the map's assignments.
/// Out:        records to write, in order; rejections.
/// Invariants: [INV-KEEP-5], [INV-KEEP-6], [INV-KEEP-13] in cluster/README.md.
/// Threads:    none of its own.
class follower {
public:
  /// `on_disk` loads a partition's summary at its first use.
  explicit follower(std::function<log_summary(partition_key)> on_disk)
      : on_disk_(std::move(on_disk)) {}
  void read_from(std::function<log_summary(partition_key)> on_disk) {
    on_disk_ = std::move(on_disk);
  }

  /// The map shows this owner. Earlier owners' records are now rejected.
  void learn(partition_key key, node_id owner, epoch owner_epoch);
  /// Also notes the epoch whose entries a local start must not truncate.
  void learn(partition_key key, const assignment& assigned);
  /// Whether the node has entries of the last running owner that this starting
  /// owner lacks. They may have been acknowledged, because a node cannot tell
  /// that its disk was restored from an older copy.
  bool is_ahead(node_id node, const rejected_append& rejection);
  /// The latest owner known from the map or from records.
  node_id owner(partition_key key) const {
    auto* found = replicas_.find(key);
    return found ? found->owner : node_id{};
  }
  /// Adds a local actor's record, or `count` consecutive entries starting with
  /// it. Returns false if another node now owns the partition or the entry does
  /// not match the log. Such an entry never commits.
  bool append_local(node_id self, const log_record& record,
                    std::size_t count = 1);
  /// Prefetches for `append_local` or `accept`.
  void warm(partition_key key) const { replicas_.warm(key); }
  /// Whether the initial snapshot must replace the whole replica, because the
  /// log ends in entries of owners that never ran.
  bool needs_reset(node_id self, partition_key key, entry_id last);
  /// As `append_local`, for an actor's initial snapshot.
  bool start_from(partition_key key, entry_id last);
  /// Adds a chunk of a restored snapshot. Returns false unless it is the next.
  bool install(const log_record& chunk) {
    return accept_chunk(chunk, find(chunk.key)) == verdict::write;
  }
  /// Returns false if the commit is already known or the entry is absent.
  bool commit(partition_key key, entry_id last);
  /// The local replica is about to be deleted.
  void erase(partition_key key) { find(key).log = {}; }
  /// The partial snapshots that have received no chunk since the last call.
  std::vector<partition_key> stalled_snapshots();
  /// Its remaining chunks are no longer accepted.
  void discard_partial_snapshot(partition_key key) {
    find(key).incoming_bytes = 0;
  }

  /// Appends the accepted records to `to`. Returns nothing if one is malformed.
  std::optional<std::vector<rejected_append>>
  accept(node_id from, std::string_view records, std::string& to);
  /// The records accepted so far.
  std::size_t accepted_count() const { return accepted_count_; }
  /// Of those, the entries and snapshot chunks that filled gaps.
  std::size_t backfilled_count() const { return backfilled_count_; }

private:
  struct replica_state {
    node_id owner;
    troupe::epoch owner_epoch; // the latest known
    bool is_loaded = false;
    bool is_stalled = false; // the incoming snapshot
    log_summary log;
    entry_id incoming; // the last entry of a partial snapshot
    std::uint64_t incoming_bytes = 0;
    std::uint64_t rejected_index = 0; // of the last mismatch
  };

  struct start {
    troupe::epoch source_epoch; // of the last owner that ran
    bool may_yield = false;
    node_id failed_at; // the node of the last failed start
  };

  enum class verdict : std::uint8_t { write, skip, reject, stale };

  replica_state& find(partition_key key);
  static verdict accept_chunk(const log_record& record, replica_state& replica);
  static verdict accept_one(node_id from, const log_record& record,
                            replica_state& replica);

  std::function<log_summary(partition_key)> on_disk_;
  partition_map<replica_state> replicas_;
  std::map<partition_key, start> starts_; // until they run
  std::size_t accepted_count_ = 0;
  std::size_t backfilled_count_ = 0;
};

} // namespace troupe::replication
