#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <set>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/record_store.hpp>

namespace troupe::storage {

/// Copies committed entries of entity partitions from a node's log to its
/// store, on owners and other replicas alike, and frees the log by checkpoints.
///
/// Invariants: [INV-STORE-1], [INV-STORE-2], [INV-STORE-6] in README.md.
/// Threads:    any. Functions that write the store wait for each other.
class log_applier {
public:
  struct dependencies {
    std::function<boot_time()> now;
    /// The durable entity regions that the program hosts.
    std::function<std::set<region_id>()> regions;
  };

  log_applier(disk::event_log& log, std::shared_ptr<record_store> records,
              dependencies deps);
  ~log_applier();

  record_store& records() const { return *records_; }

  /// Does the work that is due. Call it several times a second.
  void tick(bool is_disk_full);
  /// Applies one partition now, if it has entities. Throws `storage_error`.
  void catch_up(partition_key key);
  /// Applies and checkpoints everything. Throws `storage_error`.
  void checkpoint_all();
  /// A replica is being filled, and will soon need the following entries.
  void retain(partition_key key);

  /// The partitions whose checkpoints refer to data that the store has lost.
  std::set<partition_key> lost() const;
  bool has_lost(partition_key key) const;
  bool has_lost_any() const;
  /// The reason why the last work failed, or empty.
  std::string error() const;
  /// `remains` until every partition is restored.
  disk::damage_report damage() const;

private:
  void work(bool is_disk_full);
  void begin_round();
  /// Returns whether the round has ended.
  bool continue_round(boot_time deadline);
  void apply(partition_key key);
  bool align(partition_key key, const replication::partition_log& stored);
  void apply_entries(partition_key key,
                     const replication::partition_log& stored);
  void checkpoint(std::uint64_t file, bool is_urgent);
  void set_lost(partition_key key, bool is_lost);
  void begin_step();
  void reopen();
  void repair();
  void salvage();
  void salvage(partition_key key, const ordered_view& from);
  void finish_repair();
  void found_damage(const std::string& reason);
  void erase(partition_key key);
  void write(partition_key key, std::string_view state);

  disk::event_log& log_;
  const std::shared_ptr<record_store> records_;
  const dependencies deps_;

  std::mutex writing_; // guards this group
  std::set<region_id> regions_;
  /// Snapshots that no entities wrote, such as those of a partition actor.
  std::map<partition_key, entry_id> foreign_;
  struct {
    boot_time time{};
    std::uint64_t bytes_written = 0;
    bool is_complete = false;
  } last_round_;
  std::set<partition_key> left_; // of that round
  std::uint64_t checkpointed_file_ = 0;
  boot_time next_reopen_{};
  boot_time next_salvage_{}; // the maximum: the store has no predecessor

  mutable std::mutex mutex_; // guards this group
  std::set<partition_key> lost_;
  std::map<partition_key, boot_time> retained_until_;
  std::string error_;
  disk::damage_report damage_;
};

} // namespace troupe::storage
