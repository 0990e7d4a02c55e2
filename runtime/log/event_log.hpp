#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/replication/record_index.hpp>
#include <troupe/runtime/log/damage_report.hpp>
#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/log/gathered_records.hpp>
#include <troupe/runtime/log/result.hpp>
#include <troupe/runtime/log/segment_log.hpp>

namespace troupe::disk {

using replication::chunked_snapshot;
using replication::entry_id;
using replication::log_record;
using replication::partition_log;
using replication::record_location;

/// The entries and snapshots of a node's durable partitions. They share one
/// log, so that one sync serves all of them.
///
/// Out:     `append` is atomic across crashes, and durable when it returns.
/// Errors:  `open` refuses corruption that no crash can explain, naming the
///          file; reads refuse bytes that changed since. `compact` removes a
///          damaged file once its bad records are obsolete or repaired.
///          After an error of `append` or `compact` the object is unusable,
///          unless it `is_out_of_space`: then nothing was written.
/// Threads: one writes; others may call `read_state` and `last`.
class event_log {
public:
  /// `settings.segment_bytes` is the size of a file. Compaction starts when
  /// there are several files and two thirds of their bytes are garbage. It
  /// waits for a while if much of the oldest file is live, because most
  /// partitions soon write a new snapshot.
  static result<std::unique_ptr<event_log>>
  open(file_system& fs, const std::string& directory,
       const segment_log_settings& settings);
  /// Opens the log in a node's data directory. With `background`, a thread
  /// preallocates files.
  static result<std::unique_ptr<event_log>>
  open(const directory_lock& lock, const identity& who, bool background);
  static segment_log_settings settings_of(const identity& who, bool background);

  /// Takes concatenated records, encoded by `replication::write`.
  result<void> append(std::string_view records);

  /// One step: rewrites some live data of the oldest file, or deletes that
  /// file. Returns false if there is nothing to do. If it `needs_space`, or
  /// fewer bytes are `free` than are live, it does not wait for snapshots and
  /// starts at one fifth garbage. It begins no copy that would not fit. A step
  /// is short unless compaction lags; then it outweighs the last `append`.
  result<bool> compact(bool needs_space = false,
                       std::uint64_t free = ~std::uint64_t{0});

  /// Only for the writing thread.
  void discard_partial_snapshot(partition_key key);

  /// The snapshot and all entries as one KeptState, if the partition is here.
  result<std::optional<std::string>> read_state(partition_key key) const;
  /// The encoded records up to `last_index` that a replica with these
  /// `log_summary::epoch_ends` is missing, in parts of about 256 KiB.
  result<std::vector<std::string>>
  missing_records(partition_key key, const std::vector<entry_id>& ends,
                  std::uint64_t last_index) const;

  std::vector<partition_key> partitions() const;
  replication::log_summary summary_of(partition_key key) const;
  /// The size of the partition's snapshot and the entries after it.
  std::uint64_t bytes(partition_key key) const;
  entry_id last(partition_key key) const;

  // -- for the entity store and for backups; any thread -----------------------

  /// A KeptState of the entries up to `last_index`, read incrementally.
  struct snapshot_builder {
    partition_key key;
    partition_log source;
    std::uint64_t last_index = 0;
    bool is_copy = false; // it will be written to a log
    std::size_t next = 0; // counts the chunks, then the entries
    std::string bytes{};
    bool is_streamed = false; // the caller takes the bytes after each step
    const gathered_records* gathered = nullptr;
  };

  /// Reads as much as the budget allows. Returns true when the state is
  /// complete.
  result<bool> build(snapshot_builder& builder, std::uint64_t& budget) const;

  partition_log locate(partition_key key) const;
  /// As `read_state` and `missing_records`. They fail if the files are gone.
  result<std::string>
  state_of(partition_key key, partition_log from, std::uint64_t last_index,
           const gathered_records* gathered = nullptr) const;
  gathered_records gather(std::vector<record_location> all) const {
    return {{fs_, directory_}, std::move(all)};
  }
  result<std::vector<std::string>>
  read_missing(partition_key key, const partition_log& stored,
               const std::vector<entry_id>& ends,
               std::uint64_t last_index) const;
  /// The `replication::checkpoint_base` of the partition's snapshot.
  result<std::uint64_t> checkpoint_base(partition_key key,
                                        const partition_log& stored) const;
  /// The partition's snapshot is readable, and refers to the entity store.
  bool has_checkpoint(partition_key key) const {
    auto pinned = pin_files();
    auto base = checkpoint_base(key, locate(key));
    return base && *base > 0;
  }
  /// No file with data that is live from now on is deleted while the result
  /// exists. It may outlive the log.
  std::shared_ptr<const void> pin_files() const;
  /// While set, `compact` waits for a checkpoint and does not copy the entries.
  void set_checkpointed(partition_key key, bool is_checkpointed);
  /// In these regions, `compact` copies no snapshot that is larger than a file.
  /// It waits until the store has loaded it, and a checkpoint replaces it.
  void set_stored_regions(std::set<region_id> regions);
  /// The partitions with such a snapshot, and whether it is complete.
  std::map<partition_key, bool> large_snapshots();
  /// As `repair`, even if the partition is readable.
  void replace(chunked_snapshot snapshot);
  /// Makes `compact` delete all current files, without recycling them.
  void purge();
  bool is_purging() const { return purge_through_ > 0; }
  std::uint64_t newest_file() const;
  std::uint64_t file_bytes() const { return file_bytes_; }
  /// Since the log was opened.
  std::uint64_t bytes_written() const { return written_; }

  // -- damage; any thread -----------------------------------------------------

  /// Verifies the first file whose number is at least `from`. Returns the next
  /// number, or 0 if there was no such file.
  std::uint64_t check(std::uint64_t from) const;
  /// Call it regularly. Detects deleted files and retries failed reads. Returns
  /// true if `compact` should run because of damage.
  bool check_files();
  damage_report damage() const;
  /// The partition is stored here, without known corruption.
  bool seems_intact(partition_key key) const;
  bool is_damaged() const { return is_damaged_; }
  bool has_unreadable() const { return has_unreadable_; }
  std::vector<replication::repair_need> unreadable() const;
  /// Queues another node's snapshot. `compact` writes it over unreadable data.
  void repair(chunked_snapshot snapshot);
  /// The bytes that `repair` and `replace` have queued.
  std::size_t queued_snapshot_bytes() const;

  const recovery_report& report() const { return log_.report(); }
  bool is_out_of_space() const { return log_.found_no_room(); }
  /// There was no space for the next file, possibly because of a quota.
  bool starved() const { return log_.starved(); }
  void request_next_file() { log_.ask_for_next(); }
  const std::string& directory() const { return directory_; }
  std::size_t files() const { return log_.segments(); }

private:
  friend class salvaged_log;

  event_log(file_system& fs, std::string directory,
            const segment_log_settings& settings);

  static std::uint64_t copy_cost(const partition_log& stored);
  result<void> write(std::string_view records, bool in_new_file = false);
  void track_new_files();
  void discount_deleted(std::uint64_t bytes);
  result<void> index_records(std::string_view records,
                             const segment_log::location& where);
  template <class F>
  auto read_consistent(partition_key key, F read) const;

  // event_log_damage.cpp
  result<std::string_view> read(location_reader& in, partition_key key,
                                const record_location& location) const;
  void note_damage(std::uint64_t file, const refusal& reason) const;
  bool is_unreadable(partition_key key) const;
  void prune_unreadable() const;
  bool accept_piece(const chunked_snapshot& piece, bool only_if_unreadable);
  void abandon_replacement();
  void begin_replacement(std::uint64_t free);

  // event_log_compaction.cpp
  result<bool> plan_compaction(bool needs_space, bool urgent,
                               std::uint64_t free);
  result<bool> drop_oldest();
  bool is_mostly_garbage(std::uint64_t live_bytes) const;
  bool can_reclaim_space() const;
  std::uint64_t space_to_copy(const std::vector<partition_key>& keys) const;
  bool is_worth_copying(const std::vector<partition_key>& keys) const;
  bool can_copy(partition_key key) const;
  bool has_committed_to_copy(const partition_log& stored) const;
  result<void> copy_uncommitted(partition_key key, const partition_log& stored,
                                std::string& to) const;
  bool may_replace(partition_key key, entry_id last) const;
  bool is_current(const snapshot_builder& builder) const;
  std::uint64_t step_budget(bool urgent);
  result<void> copy_some(std::string& to, std::uint64_t budget,
                         std::uint64_t free);
  result<void> begin_next(std::string& to, std::uint64_t& budget);
  result<void> continue_build(std::uint64_t& budget);
  std::vector<partition_key> in_oldest_file() const;

  file_system& fs_;
  std::string directory_;
  std::uint64_t file_bytes_;
  segment_log log_;
  record_buffer buffer_;
  std::uint64_t batches_ = 0;
  std::deque<partition_key> to_copy_;        // out of the oldest file
  std::optional<snapshot_builder> building_; // the copy being read
  std::optional<chunked_snapshot> writing_;  // being written
  struct open_replacement {
    partition_key key;
    bool only_if_unreadable;
  };
  std::optional<open_replacement> replacing_; // it arrives in pieces
  std::deque<std::uint64_t> live_history_;    // live bytes at each file's start
  std::uint64_t largest_ = 0; // partition size at the last file's start
  std::uint64_t last_append_file_ = 0; // later files have only copies
  std::atomic<std::uint64_t> written_{0};
  static constexpr auto purge_requested = ~std::uint64_t{0};
  std::atomic<std::uint64_t> purge_through_{0}; // a file; 0: no purge
  std::uint64_t write_cost_ = 0;  // of the last write, as in `copy_cost`
  std::uint64_t append_cost_ = 0; // of the last append, until the next step
  std::uint64_t next_check_ = 0;  // a value of `written_`
  std::atomic<std::uint64_t> needs_free_{0}; // bytes that compaction awaits
  mutable std::atomic<bool> is_damaged_{false};
  mutable std::atomic<bool> has_unreadable_{false};
  mutable std::mutex mutex_; // guards the rest
  replication::record_index index_;
  std::map<std::uint64_t, std::uint64_t> ends_; // each file's end offset
  mutable damaged_files damaged_;
  mutable std::map<partition_key, record_location>
      unreadable_; // may be obsolete
  struct replacement {
    chunked_snapshot snapshot;
    bool only_if_unreadable;
  };
  std::deque<replacement> replacements_;
  std::set<partition_key> checkpointed_;
  std::set<region_id> stored_regions_;
  std::shared_ptr<const void> pins_ = std::make_shared<char>();
  /// Only these pins hold the files up to `dead_through_`.
  std::weak_ptr<const void> earlier_pins_;
  std::uint32_t dead_through_ = 0;
  std::set<partition_key> large_; // may be obsolete
  std::size_t replacement_bytes_ = 0;
  bool must_recheck_ = false; // overrides `next_check_`
};

} // namespace troupe::disk
