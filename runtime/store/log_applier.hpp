#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <set>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/record_store.hpp>
#include <troupe/runtime/store/state_writer.hpp>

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
  bool has_entities(partition_key key) const;
  /// Applies one partition now, if it has entities. Throws `storage_error`.
  void catch_up(partition_key key);
  /// Applies and checkpoints everything. Throws `storage_error`.
  void checkpoint_all();
  /// A replica is being filled, and will soon need the following entries.
  void retain(partition_key key);
  /// A backup follower needs the entries in this file and later ones. They stay
  /// until they fill `followed_files_max`, or the disk. Unless the follower
  /// `has_earlier` entries, an earlier request remains.
  void retain_files(std::uint64_t first, bool has_earlier);
  static constexpr std::uint64_t followed_files_max = 64;
  /// Of a copy. Simulations have small files, and so small pieces.
  std::size_t piece_bytes() const { return log_.file_bytes() / 16; }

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
  void gather_entries();
  void apply(partition_key key);
  bool align(partition_key key, const replication::partition_log& stored);
  bool load(partition_key key, const replication::partition_log& stored);
  void continue_loads();
  std::uint64_t tail_files(std::uint64_t newest);
  void apply_entries(partition_key key,
                     const replication::partition_log& stored);
  void checkpoint(std::uint64_t file, boot_time retention);
  void set_lost(partition_key key, bool is_lost);
  void begin_step();
  void reopen();
  void repair();
  void salvage();
  void salvage(partition_key key,
               const std::shared_ptr<const ordered_view>& from);
  void finish_repair();
  void found_damage(const std::string& reason);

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
  std::set<partition_key> left_;    // of that round
  disk::gathered_records gathered_; // for the next few of them
  std::size_t gathered_partitions_ = 0;
  struct unfinished_load {
    replication::record_location first_chunk; // identifies the snapshot
    partition_loader loader;
  };
  std::map<partition_key, unfinished_load> loads_;
  partition_key last_loaded_; // they take turns
  std::uint64_t written_before_tick_ = 0;
  std::uint64_t checkpointed_file_ = 0;
  boot_time next_reopen_{};
  boot_time next_salvage_{}; // the maximum: the store has no predecessor

  mutable std::mutex mutex_; // guards this group
  std::set<partition_key> lost_;
  std::map<partition_key, boot_time> retained_at_;
  std::optional<std::uint64_t> followed_from_; // a file
  std::string error_;
  disk::damage_report damage_;
};

} // namespace troupe::storage
