#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <variant>

#include <troupe/actors/coordinator/disk_port.hpp>
#include <troupe/actors/coordinator/messages.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/log/partition_state_files.hpp>
#include <troupe/runtime/log/raft_store.hpp>
#include <troupe/runtime/node/disk/entry_writer.hpp>
#include <troupe/runtime/node/disk/raft_log_mirror.hpp>

namespace troupe {

/// Performs disk jobs in order on one thread. All queued Raft log batches share
/// one sync. Partition states may be large, so they have a separate queue, and
/// the log waits for only a few of them.
///
/// Out:     `disk_done` for each job.
/// Errors:  a partition state or map snapshot that finds no space is refused
///          individually. Any other error is fatal: `failed` is called once,
///          and nothing is acknowledged after it.
/// Threads: any may add jobs. Callbacks run on the writer's thread, or on the
///          thread that loads durable partitions.
class disk_writer final : public disk_port {
public:
  struct callbacks {
    std::function<void(disk_done)> done;
    std::function<void(const failure&)> failed;
    std::function<void(const disk::refusal&)> snapshot_failed;
    /// For a snapshot from the leader, with its index.
    std::function<void(log_index, const disk::refusal&)> snapshot_refused;
    std::function<void()> space_low; // once per shortage
    /// A partition's state exists but cannot be read. The string is the region.
    std::function<void(const std::string&, partition_id, const disk::refusal&)>
        state_unreadable =
            [](const std::string&, partition_id, const disk::refusal&) {};
    /// The duration of a write to the Raft log.
    std::function<void(boot_time)> log_written = [](boot_time) {};
    /// The duration and size of a write to the event log.
    std::function<void(boot_time, std::size_t)> entries_written =
        [](boot_time, std::size_t) {};
    /// Called every few seconds. The argument is true if a log found no space
    /// for its next file.
    std::function<void(bool)> check_space = [](bool) {};
  };

  /// `map` is the current content of `store`.
  disk_writer(std::unique_ptr<disk::raft_store> store,
              disk::partition_state_files states,
              std::unique_ptr<disk::event_log> events, std::uint64_t keep_tail,
              callbacks calls, raft_log_mirror map = {});
  ~disk_writer() override;

  void perform(const persist& work) override;
  void perform(const save_snapshot& work) override;
  void perform(const store_snapshot& work) override;
  void perform(const keep_on_disk& work, const std::string& region) override;
  void perform(const drop_from_disk& work, const std::string& region) override;
  void drop_states_except(std::vector<std::string> regions) override;
  void perform(const read_from_disk& work, const std::string& region) override;
  bool has_state(partition_key key, const std::string& region,
                 epoch at) const override;
  replication::entry_log& log() override { return entries_; }
  replication::state_store& store() override { return entries_; }

  replica_storage& logged() { return entries_; }
  /// Schedules a `raft_store::check` of the map's files, which are rewritten if
  /// they are damaged.
  void request_map_check(bool reads);
  disk::damage_report map_damage();

  /// The start time of the oldest unfinished write to either log.
  std::optional<boot_time> writes_since() const;

  /// Finishes all queued jobs, and joins the thread.
  void stop();

private:
  struct snapshot {
    raft::snapshot_meta meta;
    std::shared_ptr<const std::string> bytes;
    bool incoming;
  };
  using job = std::variant<raft::persist_batch, snapshot>;
  struct state_job {
    enum class task { save, drop, drop_others, read };
    task type{};
    partition_key key;
    std::string region;
    troupe::epoch epoch = {};
    partition_state content = {};
    std::vector<std::string> regions = {}; // exempt from `drop_others`
  };

  void enqueue(job work);
  void enqueue(state_job work);
  void run();
  void retry_next_file(std::chrono::steady_clock::time_point now);
  void fail(const disk::refusal& reason);
  disk::result<void> write_batches(std::deque<job>& jobs);
  disk::result<void> write(const snapshot& work);
  disk::result<void> repair_map(bool reads);
  disk::result<void> store(const snapshot& work);
  disk::result<void> run_state_jobs(std::deque<state_job>& jobs);
  disk::result<disk_done> save(const state_job& work);
  disk_done read(const state_job& work);

  std::unique_ptr<disk::raft_store> store_;
  raft_log_mirror map_;
  disk::partition_state_files states_;
  std::uint64_t keep_tail_;
  callbacks calls_;
  write_clock writes_;
  entry_writer entries_;
  work_queue reader_{"troupe.load"}; // loads durable partitions that start
  std::mutex mutex_;
  std::condition_variable work_;
  std::deque<job> jobs_;
  std::deque<state_job> state_jobs_;
  std::optional<bool> map_check_; // if requested: whether it reads
  disk::damage_report map_damage_;
  bool stopping_ = false;
  bool space_low_ = false; // as last reported; only for `thread_`
  std::chrono::steady_clock::time_point next_check_{};
  std::chrono::steady_clock::time_point next_attempt_{};
  boot_time next_repair_{0};
  std::thread thread_;
};

} // namespace troupe
