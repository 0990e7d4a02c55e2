#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>
#include <vector>

#include <troupe/actors/replication/copy_pacer.hpp>
#include <troupe/actors/replication/entry_buffer.hpp>
#include <troupe/actors/replication/repair_driver.hpp>
#include <troupe/actors/replication/standby_feeder.hpp>
#include <troupe/cluster/link/transport.hpp>
#include <troupe/cluster/node/replica_supervisor.hpp>
#include <troupe/cluster/replication/sync_pacer.hpp>

namespace troupe {
class job_batch;
}

namespace troupe::replication {

/// Runs a node's `replicator` under a lock, and performs its output on the
/// disk, the links and the partitions.
///
/// Threads: any. Heartbeats depend on the links' thread and the coordinator's,
///          so these two leave their input in an inbox if it is large or the
///          lock is taken. The next holder of the lock applies the inbox.
class replication_driver final : public replicator_port {
public:
  struct dependencies {
    replicator::config config;
    entry_log& log;
    state_store& store;
    link::transport& links;
    std::function<boot_time()> now;
    bool saves_at_once = false; // as in testing::cluster_options
    boot_time call_delay_max{};
  };
  explicit replication_driver(dependencies deps);
  /// The disk is closing. No further output is performed.
  void stop();

  // -- for partitions ---------------------------------------------------------

  void append(caf::actor_control_block* actor, log_client* client,
              const log_record& entry);
  void add_snapshot(partition_key key, entry_id last,
                    replicator::snapshot_bytes bytes);
  void add_initial_snapshot(partition_key key, entry_id last,
                            replicator::snapshot_bytes bytes);
  /// A replica that the partition cannot do without has a full disk.
  bool has_full_replica(partition_key key);
  bool is_congested() const {
    return is_congested_.load(std::memory_order_relaxed);
  }
  std::size_t uncommitted_bytes_max() const {
    return deps_.config.uncommitted_bytes_max;
  }
  bool saves_at_once() const { return deps_.saves_at_once; }

  // -- for the coordinator ----------------------------------------------------

  const log_view& log() const override { return deps_.log; }
  const state_store& store() const override { return deps_.store; }
  void assign(partition_key key, const assignment& assigned,
              replica_counts counts) override;
  void open(std::vector<partition_key> spare) override;
  void drop(std::vector<partition_key> keys) override;
  void offer(node_id owner, std::vector<partition_key> spare) override;
  std::vector<finding>
  tick(boot_time timeout, node_capacity capacity,
       const std::function<bool(node_id)>& is_gone) override;
  bool is_catching_up() const override {
    return deps_.now() < catches_up_until_.load();
  }
  std::vector<node_id> slow_disks() const override { return slow_disks_; }
  std::set<node_id> damaged_nodes() override;

  /// A null pointer removes the partition's standby.
  void set_standby(partition_key key, log_client_ptr standby);
  /// Runs the task once all earlier records are synced.
  void after_sync(std::function<void()> task);
  bool has_uncommitted();

  // -- for backups and compactions --------------------------------------------

  /// Partitions learn of no further commit, so their output waits. While all
  /// nodes hold, the ends of their logs are a consistent cut. [INV-STORE-4]
  void hold_commits();
  /// Ends one hold.
  void release_commits();
  /// As `replicator::install`.
  void install(chunked_snapshot piece);
  const copy_pacer& pacer() const { return pacer_; }
  void request_snapshot(partition_key key);

  // -- for the links ----------------------------------------------------------

  /// The work that the frame causes may join `arrivals`.
  void receive(node_id from, frame_kind kind, std::string_view bytes,
               job_batch* arrivals = nullptr);
  void connected(node_id peer);
  void session_ended(node_id peer);

private:
  using lock = std::unique_lock<std::mutex>;
  using task = std::function<void()>;

  lock acquire();
  lock try_acquire(std::size_t input_bytes);
  void post(task input);
  template <class F>
  void apply_or_post(F input);
  void apply_inbox();
  bool awaits_pass();
  void apply_entries(entry_buffer& entries);
  void apply_batch(log_client_ptr owner, const entry_batch& batch);
  void apply_frame(node_id from, frame_kind kind, std::string_view bytes);
  void add_barrier(task next);

  void perform(lock guard, job_batch* arrivals = nullptr);
  void write(std::vector<std::string> parts, job_batch* batch);
  void perform_if_idle();
  void perform_on_disk_thread(lock guard);
  void wake_disk_thread();
  void on_disk_free();
  void send_requests();
  void send(node_id to, frame_kind kind, std::string_view head,
            std::string_view rest = {});
  void read(gap missing);

  dependencies deps_;
  copy_pacer pacer_;
  repair_driver repairs_;
  std::atomic<bool> is_stopped_{false};
  std::atomic<bool> is_disk_busy_{false}; // until `on_disk_free`

  // Copies of the core's state that are read without the lock.
  std::atomic<bool> is_congested_{false};
  std::atomic<bool> has_full_replicas_{false};
  std::atomic<boot_time> catches_up_until_{};
  std::atomic<int> lone_writes_{0}; // in a row: one entry, and none behind it
  std::vector<node_id> slow_disks_; // on the coordinator's thread
  int skipped_ticks_ = 0;           // on the coordinator's thread

  struct {
    std::mutex mutex;
    std::vector<task> tasks;
    entry_buffer entries; // newer than the tasks
    std::atomic<bool> has_tasks{false};
  } inbox_;
  struct {
    std::mutex mutex;
    std::deque<append_request> queue;
    bool is_sending = false;
  } outbox_;

  std::mutex mutex_; // guards the rest
  replicator core_;
  entry_buffer spare_entries_; // swapped with the inbox's, to reuse memory
  std::deque<task> barriers_;
  partition_map<log_client_ptr> owners_;
  bool has_appended_ = false;            // since the last tick
  std::multimap<boot_time, task> paced_; // finished reads, at most one per node
  int holds_ = 0;
  std::vector<std::pair<log_client_ptr, std::uint64_t>> held_commits_;
  standby_feeder standbys_;
  sync_pacer syncs_{deps_.call_delay_max};
  std::size_t mean_records_ = 0; // per write
};

} // namespace troupe::replication
