#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/follower.hpp>
#include <troupe/cluster/replication/snapshot_queue.hpp>

namespace troupe::replication {

/// Consecutive entries of one actor. Each body has the events of one message.
struct entry_batch {
  partition_key key;
  troupe::epoch epoch;
  entry_id previous;
  std::span<const std::string_view> bodies;
};

/// The replication of one node, as an owner and as a replica. All records that
/// arrive during a log write share the next write and the next requests. Real
/// nodes, the simulator and the model checker run this class.
///
/// In:         entries, snapshots, frames, finished writes, the map, ticks.
/// Out:        see `output`; `tick` returns findings about replicas.
/// Invariants: [INV-KEEP-2], [INV-KEEP-5..7], [INV-KEEP-10], [INV-KEEP-14] in
///             cluster/README.md.
/// Threads:    none of its own.
class replicator {
public:
  struct config {
    node_id self;
    incarnation started;
    std::size_t uncommitted_bytes_max = ~std::size_t{0};
  };
  struct output {
    std::optional<std::vector<std::string>> write; // ends in `write_done`
    std::vector<append_request> requests;          // to be sent in this order
    std::vector<acknowledgement> acknowledgements;
    std::vector<gap> reads; // each ends in `read_done`
    std::vector<std::pair<partition_key, std::uint64_t>> commits;
  };
  enum class append_result : std::uint8_t {
    accepted,
    replaced,    // another node owns the partition; the map will show it
    stale_start, // the log is newer than the state that the actor loaded
  };
  using snapshot_bytes = std::shared_ptr<const std::string>;
  /// Sees the records that are accepted from other owners.
  using record_sink = std::function<void(std::string_view)>;

  replicator(config settings, const log_view& log, record_sink accepted = {});
  /// For a copy of the replicator that has its own copy of the log.
  void use_log(const log_view& log);

  // -- partitions of this node ------------------------------------------------

  append_result append(const entry_batch& batch);
  void add_snapshot(partition_key key, entry_id last, snapshot_bytes bytes);
  void add_initial_snapshot(partition_key key, entry_id last,
                            snapshot_bytes bytes);
  /// `write_done` reports the barrier once all earlier records are synced.
  void add_barrier() { ++next_write().barriers; }

  // -- the map ----------------------------------------------------------------

  void assign(boot_time now, partition_key key, const assignment& assigned,
              replica_counts counts);
  /// The map shows this node up: deletes the `spare` replicas, and begins to
  /// accept records.
  void open(boot_time now, std::span<const partition_key> spare);
  /// The partition's region was deleted.
  void drop(partition_key key);
  /// Replaces the data of a partition that has no owner, piece by piece.
  void install(chunked_snapshot piece);

  // -- other nodes ------------------------------------------------------------

  void receive(boot_time now, node_id from, std::uint64_t sequence,
               std::string_view records);
  void receive(boot_time now, node_id from, replica_report report);
  void connected(node_id peer) { replicas_.connected(peer); }
  void session_ended(boot_time now, node_id peer);
  /// Another node knows that this entry is committed.
  void learn_commit(partition_key key, entry_id last);
  /// This node could not provide a repair snapshot.
  void repair_refused(partition_key key, node_id requester,
                      bool is_intact_here);
  /// Append requests have waited for disk space, which is available again.
  bool can_accept_deferred() const {
    return is_open_ && !deferred_.empty() && !log_->is_starved();
  }
  void accept_deferred(boot_time now);

  // -- the disk and the clock -------------------------------------------------

  /// The caller performs the write's barriers and abandoned snapshots.
  log_write write_done(boot_time now);
  void read_done(const gap& read, std::optional<std::vector<std::string>> data);
  std::vector<finding> tick(boot_time now, boot_time timeout,
                            node_capacity capacity,
                            const std::function<bool(node_id)>& is_gone);
  /// A part of `tick`: logs the commit index of partitions that are idle.
  void announce_commits(boot_time now);

  // -- results ----------------------------------------------------------------

  bool has_write() const;
  bool has_output() const { return has_write() || replicas_.has_output(); }
  /// While the disk is busy, requests also wait, and grow. They do not wait
  /// for a write that the caller delays.
  output take_output(boot_time now, bool disk_is_free, bool may_write = true);

  bool is_open() const { return is_open_; }
  bool is_writing() const { return current_.has_value(); }
  bool owns(partition_key key) const { return log_tail_.owner(key) == self_; }
  /// So much data is uncommitted that partitions must pause.
  bool is_congested() const { return is_congested_; }
  /// The node counts as catching up until this time.
  boot_time catches_up_until() const { return catches_up_until_; }
  std::size_t queued_writes() const { return queued_.size(); }
  bool has_snapshots() const { return !snapshots_.empty(); }
  const replica_tracker& replicas() const { return replicas_; }
  void prefetch(partition_key key) const {
    replicas_.warm(key);
    log_tail_.warm(key);
  }

private:
  struct deferred_request {
    node_id from;
    std::uint64_t sequence;
    std::string records;
  };
  struct running_write {
    log_write content;
    boot_time began;
    std::size_t bytes = 0;
  };

  log_write& next_write();
  std::vector<std::string> begin_write(boot_time now);
  void erase(partition_key key);
  bool has_space_for(std::size_t bytes);
  std::optional<std::vector<rejected_append>>
  accept(boot_time now, node_id from, std::string_view records);
  void update_congestion();
  void abandon_partial_snapshots(boot_time now);

  node_id self_;
  /// Keeps reports to an earlier process from matching this one's requests.
  std::uint64_t sequence_base_;
  std::size_t uncommitted_bytes_max_;
  const log_view* log_ = nullptr;
  record_sink accepted_;
  replica_tracker replicas_;
  follower log_tail_{{}}; // includes the records that are not synced yet
  snapshot_queue snapshots_;
  std::deque<log_write> queued_;
  std::optional<running_write> current_;
  std::vector<acknowledgement> synced_;
  std::vector<deferred_request> deferred_;
  bool is_open_ = false;
  bool is_congested_ = false;
  std::size_t starved_bytes_ = 0; // accepted since the log has no next file
  std::size_t last_write_bytes_ = 0;
  boot_time last_write_time_{0};
  boot_time catches_up_until_{0};
  boot_time replicas_checked_{0};
  boot_time snapshots_checked_{0};
};

} // namespace troupe::replication
