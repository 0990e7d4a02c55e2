#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

#include <troupe/cluster/map/partition_map.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/replication/gap.hpp>
#include <troupe/cluster/replication/log_summary.hpp>
#include <troupe/cluster/replication/replica_proposal.hpp>
#include <troupe/cluster/replication/slow_disk_detector.hpp>

namespace troupe::replication {

/// Encoded records for a follower, in log order.
struct append_request {
  node_id to;
  std::uint64_t sequence = 0; // counted per follower
  std::string records;
};

/// A follower's response to a record that does not match its log.
struct rejected_append {
  partition_key key;
  std::vector<entry_id> epoch_ends; // empty if its log is empty
  bool is_stale = false; // it knows a later owner, or has committed more
  bool is_ahead = false; // not sent; set from `follower::is_ahead`
};

/// The number of replicas that a partition should have.
struct replica_counts {
  /// Commits wait even for a slow replica if fewer would remain without it.
  std::size_t minimum = 1;
  /// A removed replica is deleted once this many others exist. Until then it
  /// may return and catch up cheaply.
  std::size_t wanted = region_settings::copies;
};

/// Node status from the leader and the map. Both lists are sorted.
struct node_capacity {
  std::vector<node_id> full = {};
  std::vector<node_id> staying = {}; // up, and not leaving
};

/// The owner's side of replication: tracks each partition's progress on the
/// local disk and on its followers, and derives the commit index.
///
/// In:         new records; local syncs; acknowledgements; the map.
/// Out:        append requests; commit indexes; gaps to read from the log.
/// Invariants: [INV-KEEP-1], [INV-KEEP-7], [INV-KEEP-8] in cluster/README.md.
/// Threads:    none of its own.
class replica_tracker {
public:
  /// `backlog_max` limits the bytes queued for a bypassed node, which is then
  /// throttled until it has acknowledged most of them. It also limits the bytes
  /// buffered per partition while a replica that is not required catches up.
  explicit replica_tracker(std::size_t backlog_max = ~std::size_t{0})
      : backlog_max_(backlog_max) {}

  /// Sets the replicas of a partition that this node owns. Call it after each
  /// change in the map. `is_running`: no owner can start from another node's
  /// older state any more.
  void assign(boot_time now, partition_key key, const replica_set& replicas,
              node_id self, bool is_running, replica_counts counts = {});
  /// Call it after `assign` if the partition has run and is now stopping.
  void mark_pausing(partition_key key) { partitions_[key].has_run = true; }
  /// The node considers its replica spare. It is told to delete the replica, as
  /// if `assign` had removed it.
  void add_spare(partition_key key, node_id node);
  /// The node cannot read its replica. It is told to delete the replica if it
  /// is outside the replica set and another follower has caught up.
  void dismiss(partition_key key, node_id node);
  /// This node no longer owns the partition.
  void drop(partition_key key);

  /// The bytes encode `count` consecutive entries, of which this is the first.
  void add(const log_record& entry, std::string_view bytes,
           std::size_t count = 1);
  std::uint64_t synced_index(partition_key key) const {
    auto* found = partitions_.find(key);
    return found ? found->synced : 0;
  }
  /// Prefetches for `add` or `mark_synced`.
  void warm(partition_key key) const { partitions_.warm(key); }
  /// The final commit index. It is 0 until the map shows the partition running,
  /// because the next owner may start from the same state as this one.
  std::uint64_t committed(partition_key key) const;
  /// The last entries of partitions that have been idle for a second. They need
  /// a commit record, because no later entry carries the commit index.
  std::vector<std::pair<partition_key, entry_id>>
  take_idle_commits(boot_time now);
  /// A pausing partition's last entry, if it is committed but not announced.
  std::optional<entry_id> unannounced_commit(partition_key key) const;
  /// A follower has missed the commit index.
  void announce_again(partition_key key);
  /// Sends a snapshot chunk or commit record to the `replicating` followers.
  void add_chunk(const log_record& chunk, std::string_view bytes);
  /// Flow control for chunks: entries queue behind them, and other messages
  /// share the link.
  bool can_add_chunk(partition_key key) const;
  /// The local disk has all entries up to `last`.
  void mark_synced(partition_key key, entry_id last);
  /// The node has synced this request and all earlier ones, except for the
  /// partitions that it rejected.
  void acknowledge(boot_time now, node_id by, std::uint64_t sequence,
                   const std::vector<rejected_append>& rejections);
  /// The node may be this one or a follower.
  void add_write_time(node_id node, boot_time duration) {
    disks_.add_write_time(node, duration);
  }
  std::vector<node_id> slow_disks() const { return disks_.slow(); }
  /// Full replicas are dropped only while enough others are staying.
  void set_capacity(node_capacity capacity);
  /// Partitions that must not append, because they would have too few in-sync
  /// replicas without the full nodes.
  const std::set<partition_key>& out_of_space() const { return out_of_space_; }
  /// Supplies a gap's records in parts, or nothing if they are unreadable. A
  /// large gap is sent at the follower's pace, to let other partitions pass.
  /// If it has a `rest`, `take_gaps` returns it again.
  void fill(const gap& missing,
            std::optional<std::vector<std::string>> records);

  /// A new session with the node has begun.
  void connected(node_id node);
  /// Forgets all unacknowledged requests to the node.
  void disconnected(boot_time now, node_id node);

  /// All bypassed nodes together count for at most `backlog_max`.
  std::size_t unacknowledged_bytes() const;

  // -- results ----------------------------------------------------------------

  bool has_output() const;
  std::vector<append_request> take_requests(boot_time now);
  /// The gaps to read now: one per node, once few bytes are outstanding to that
  /// node and the gap's entries are synced locally.
  std::vector<gap> take_gaps();
  /// The commit indexes that have advanced.
  std::vector<std::pair<partition_key, std::uint64_t>> take_commits() {
    return std::exchange(commits_, {});
  }
  /// Finds, at most once a second each, the partitions that have:
  /// - a replica that blocks commits and is gone or silent since `cutoff`;
  /// - a replica whose disk is full or much slower than others;
  /// - a learner that has caught up, or is silent for ten times as long;
  /// - an owner outside the replica set.
  std::vector<finding>
  check_replicas(boot_time now, boot_time cutoff,
                 const std::function<bool(node_id)>& is_gone);

private:
  struct progress {
    enum class stage : std::uint8_t {
      replicating, // receives every record
      catching_up, // has a gap; new entries are buffered meanwhile
      read_failed, // has a gap that is unreadable in the local log
      throttled,   // is not required, and its node is backlogged
      unavailable, // has no session, or refuses all records
    };
    node_id node;
    stage state = stage::replicating;
    bool is_required = false;  // commits wait for it
    bool is_ahead = false;     // the reason why it refuses
    bool is_receiving = false; // a part of its gap has been read
    std::uint64_t matched = 0;
    std::uint64_t first_sequence = 0; // earlier responses are obsolete
    boot_time lagging_since{0};       // when it stopped `replicating`
    rare<std::string> buffered;       // set when its gap is next to be read
  };
  struct partition_info {
    entry_id last; // appended
    std::uint64_t synced = 0;
    std::uint64_t committed = 0;
    boost::container::small_vector<progress, 2> followers;
    std::vector<node_id> removed; // not yet told to erase
    node_id learner;
    bool is_running = false;
    bool has_run = false;       // is running or pausing
    bool owner_in_sync = false; // according to the map
    bool owner_is_learner = false;
    bool is_fully_replicated = false; // `removed` is no longer needed
    bool too_few = false;             // healthy replicas, at the last check
    std::int8_t surplus = 0;          // in-sync replicas above the minimum
    boot_time reported_at{0};
    boot_time idle_since{0};  // with all entries committed
    bool is_announced = true; // the last entry's commit
    bool is_watched = false;
  };
  struct batch { // of one append request
    std::string records;
    std::size_t bytes = 0; // set when it is sent
    std::size_t chunk_bytes = 0;
    std::vector<std::pair<partition_key, std::uint64_t>> last_indexes;
  };
  struct inflight_request {
    std::uint64_t sequence;
    boot_time sent_at;
    batch content;
  };
  struct catch_up {
    gap missing;
    std::vector<std::string> parts;
    std::size_t next = 0;  // the first unsent part
    std::size_t bytes = 0; // of the unsent parts
  };
  struct peer {
    bool connected = false;
    std::uint64_t next_sequence = 1;
    boot_time acknowledged_at{0};
    std::size_t inflight_bytes = 0;
    std::size_t chunk_bytes = 0;    // in flight or pending
    std::size_t buffered_bytes = 0; // as of the last check
    bool is_bypassed = false;       // slow or silent, and blocks no commit
    bool is_reading = false;        // a gap
    std::deque<gap> gaps;           // not yet read
    std::deque<catch_up> catch_ups; // read, but not yet sent
    std::size_t last_bytes = 0;     // the last request's size, as a hint
    std::size_t last_runs = 0;
    std::deque<batch> pending;
    std::deque<inflight_request> inflight;
  };

  static progress* find(partition_info& part, node_id node);
  static std::size_t outstanding_bytes(const peer& to);
  static bool can_read_gap(const peer& to);
  static bool can_send_catch_up(const peer& to);
  progress* replica_with(const gap& missing);
  void send_catch_up(peer& to);
  void continue_gap(peer& to, gap missing);
  void finish_catch_up(catch_up& from, partition_info& part, progress& replica);
  bool is_backlogged(const peer& to) const;
  void throttle(boot_time now, partition_key key, partition_info& part);
  static std::vector<node_id> successors(boot_time now,
                                         const partition_info& part);
  bool is_full(node_id node) const;
  std::ptrdiff_t full_replicas(const partition_info& part) const;
  void check_space(partition_key key, const partition_info& part);
  void watch(partition_key key, partition_info& part);
  template <class F>
  void each_watched(F f);
  static bool is_quiet(const partition_info& part);
  void begin_epoch(partition_info& part, std::uint64_t index);
  void send_erasures(partition_key key, partition_info& part);
  void probe(partition_key key, const partition_info& part, progress& replica);
  static void stop_replicating(boot_time now, progress& replica,
                               progress::stage next);
  static std::uint64_t begin_request(peer& to);
  void enqueue(node_id to, partition_key key, std::uint64_t index,
               std::string_view records);
  void advance_commit(partition_key key, partition_info& part);

  partition_map<partition_info> partitions_;
  std::map<node_id, peer> peers_;
  slow_disk_detector disks_;
  node_capacity capacity_;
  std::set<partition_key> out_of_space_;
  // The partitions that may need a report. Checks skip all others.
  std::vector<partition_key> watched_;
  boot_time next_full_check_{0}; // while a disk is slow
  std::size_t backlog_max_;
  std::vector<std::pair<partition_key, std::uint64_t>> commits_;
};

} // namespace troupe::replication
