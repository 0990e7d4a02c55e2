#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include <troupe/cluster/node/frame_kind.hpp>
#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/repair_scheduler.hpp>
#include <troupe/cluster/replication/state_store.hpp>

namespace troupe::replication {

/// Fetches snapshots from other nodes to replace unreadable local data, and
/// serves their requests for the same.
///
/// In:      repair requests and responses; the unreadable partitions.
/// Out:     repair requests and responses; snapshots for the store.
/// Threads: any. The work is done on the log's background thread.
class repair_driver {
public:
  struct dependencies {
    entry_log& log;
    state_store& store;
    std::function<boot_time()> now;
    std::function<void(node_id, frame_kind, std::string_view)> send;
    /// No other node has the data, so the partition's actor is the last resort.
    std::function<void(partition_key)> repair_failed;
    /// This node could not provide the snapshot that a peer requested.
    std::function<void(partition_key, node_id)> repair_refused;
    /// Another node knows that this entry is committed.
    std::function<void(partition_key, entry_id)> learn_commit;
  };
  /// `serial`: as in `repair_scheduler`.
  repair_driver(dependencies deps, std::uint64_t serial);

  /// Call it regularly, from one thread.
  void tick();
  void receive(node_id from, frame_kind kind, std::string_view bytes);
  void connected(node_id peer);
  void session_ended(node_id peer);

  /// The peer reports that its log is damaged.
  void mark_damaged(node_id peer);
  /// The peers that have reported damage recently.
  std::set<node_id> damaged_peers();

private:
  struct transfer { // a snapshot that a peer is fetching
    std::uint64_t serial = 0;
    state_stream stream;
    std::uint64_t next_offset = 0;
    boot_time requested_at{0}; // the latest chunk
  };

  void announce_damage();
  void advance();
  std::optional<chunked_snapshot> next_piece(const repair_request& request);
  void on_request(node_id to, const std::string& frame);
  void on_response(const std::string& frame);

  dependencies deps_;
  boot_time next_check_{0};
  boot_time next_announcement_{0};
  std::atomic<bool> is_active_{false};
  std::atomic<bool> is_queued_{false}; // a tick's background task
  std::mutex mutex_;
  std::set<node_id> peers_;                         // guarded by `mutex_`
  std::map<node_id, boot_time> damage_reported_at_; // guarded by `mutex_`
  repair_scheduler scheduler_;
  std::map<node_id, transfer> transfers_;
};

} // namespace troupe::replication
