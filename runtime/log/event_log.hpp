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

#include <troupe/cluster/keep/book.hpp>
#include <troupe/runtime/log/damage_report.hpp>
#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/log/place_reader.hpp>
#include <troupe/runtime/log/result.hpp>
#include <troupe/runtime/log/segment_log.hpp>

namespace troupe::disk {

/// The events and states of a node's durable partitions: one log for all of
/// them, so that one sync serves all that wait.
///
/// Out:     what `append` was given is on the disk when it returns. After a
///          crash all of it is there, or none.
/// Errors:  `open` refuses damage that no crash can have caused, naming the
///          file; `state` refuses bytes that changed since. `clean` gets rid of
///          a file that has any, once they are of no use or mended. After an
///          error of `append` or `clean` the object must not be used any more,
///          unless it `found_no_room`: then nothing was written.
/// Threads: one writes; `state` and `last` may be called by others.
class event_log {
public:
  /// `settings.segment_bytes` is the size of a file. Once there are several and
  /// two thirds of their bytes are of no use, `clean` makes them fewer. Most
  /// partitions write a new state before long: so it waits for a while if much
  /// of the oldest file would have to be written once more.
  static result<std::unique_ptr<event_log>>
  open(file_system& fs, const std::string& directory,
       const segment_log_settings& settings);
  /// That of a node, in its data directory. `background`: files are made ahead
  /// by a thread.
  static result<std::unique_ptr<event_log>>
  open(const directory_lock& lock, const identity& who, bool background);
  static segment_log_settings settings_of(const identity& who, bool background);

  /// Rows in the form of keep::write, one behind the other.
  result<void> append(std::string_view rows);

  /// Writes some of what is of use in the oldest file once more, or deletes
  /// that file. False: there is nothing to do now. If it `needs_room`, or the
  /// disk has fewer bytes `free` than are of use, it waits for nobody, and a
  /// fifth that is of no use is enough. It begins no copy that would not fit.
  /// A step is short, unless the cleaning is behind: then it outweighs the last
  /// `append`.
  result<bool> clean(bool needs_room = false,
                     std::uint64_t free = ~std::uint64_t{0});

  /// As in keep::book; for the thread that writes.
  void give_up_state(partition_key key);

  /// All that the partition is made from, a KeptState; none: there is nothing.
  result<std::optional<std::string>> state(partition_key key) const;
  /// What another node lacks that has rows with these ends (outline::ends), up
  /// to this number: rows in the form of keep::write, in parts of some 256 KiB.
  result<std::vector<std::string>>
  rows_behind(partition_key key, const std::vector<keep::row_name>& has,
              std::uint64_t upto) const;

  /// Those of which there is something.
  std::vector<partition_key> partitions() const;
  /// The names of the partition's rows.
  keep::outline names(partition_key key) const;
  /// Of its state and the rows behind it.
  std::uint64_t bytes(partition_key key) const;
  /// The newest one.
  keep::row_name last(partition_key key) const;

  // -- for the entity store and for backups; any thread -----------------------

  keep::chain chain_of(partition_key key) const;
  /// As `state` and `rows_behind`. They fail if the chain's files are gone.
  result<std::string> state_of(partition_key key, keep::chain from,
                               std::uint64_t upto) const;
  result<std::vector<std::string>>
  read_behind(partition_key key, const keep::chain& what,
              const std::vector<keep::row_name>& has, std::uint64_t upto) const;
  /// The `keep::checkpoint_base` of the partition's snapshot.
  result<std::uint64_t> checkpoint_base(partition_key key,
                                        const keep::chain& what) const;
  /// The partition's snapshot is readable, and refers to the entity store.
  bool has_checkpoint(partition_key key) const {
    auto pinned = pin_files();
    auto base = checkpoint_base(key, chain_of(key));
    return base && *base > 0;
  }
  /// No file is deleted while the result exists. It may outlive the log.
  std::shared_ptr<const void> pin_files() const { return pins_; }
  /// While set, `clean` waits for a checkpoint and does not copy the entries.
  void set_checkpointed(partition_key key, bool is_checkpointed);
  /// As `mend`, even if the partition is readable.
  void replace(keep::state_in_pieces with);
  /// Makes `clean` delete all current files, without recycling them.
  void purge();
  bool is_purging() const { return purge_through_ > 0; }
  std::uint64_t newest_file() const;
  std::uint64_t file_bytes() const { return file_bytes_; }
  /// Since the log was opened.
  std::uint64_t bytes_written() const { return written_; }

  // -- damage; any thread -----------------------------------------------------

  /// Reads the first file from this number on. Returns the next number; 0:
  /// there was no such file.
  std::uint64_t check(std::uint64_t from) const;
  /// Now and then: finds files that were deleted, and reads again what
  /// could not be read. True: there is damage, and `clean` is to look at it.
  bool look_at_files();
  damage_report damage() const;
  /// There is something of it, and no damage to that is known.
  bool seems_whole(partition_key key) const;
  bool is_damaged() const { return is_damaged_; }
  bool has_unreadable() const { return has_unreadable_; }
  /// Partitions of which something cannot be read.
  std::vector<keep::lack> unreadable() const;
  /// A KeptState of all rows up to this one, for a node that lacks it.
  std::optional<std::string> state_for(const keep::lack& what) const;
  /// That of another node. `clean` puts it in the place of those rows.
  void mend(keep::state_in_pieces with);
  /// Of those that wait for that.
  std::size_t mend_bytes() const;

  const recovery_report& report() const { return log_.report(); }
  bool found_no_room() const { return log_.found_no_room(); }
  /// There was no room for the next file, perhaps for a quota.
  bool starved() const { return log_.starved(); }
  void ask_for_next_file() { log_.ask_for_next(); }
  const std::string& directory() const { return directory_; }
  std::size_t files() const { return log_.segments(); }

private:
  friend class event_remains;

  /// A KeptState of all rows up to one, while its parts are read.
  struct gathering {
    partition_key key;
    keep::chain of;
    std::uint64_t upto = 0;
    bool is_copy = false; // for the log itself
    std::size_t next = 0; // of its pieces, and then rows
    std::string bytes{};
  };

  event_log(file_system& fs, std::string directory,
            const segment_log_settings& settings);

  static std::uint64_t cost_of(const keep::chain& what);
  result<void> write(std::string_view rows, bool in_new_file = false);
  void see_to_files();
  void forget_use(std::uint64_t bytes);
  result<void> learn(std::string_view rows, const segment_log::location& where);
  template <class F>
  auto read_whole(partition_key key, F read) const;
  result<bool> gather(gathering& state, std::uint64_t& budget) const;

  // event_log_damage.cpp
  result<std::string_view> read(place_reader& in, partition_key key,
                                const keep::place& what) const;
  void note_damage(std::uint64_t file, const refusal& why) const;
  bool is_unreadable(partition_key key) const;
  void forget_unread_of_no_use() const;
  void begin_to_mend(std::uint64_t free);

  // event_log_cleaning.cpp
  result<bool> choose_next(bool needs_room, bool urgent, std::uint64_t free);
  result<bool> drop_oldest();
  bool is_crowded(std::uint64_t by) const;
  bool has_room_to_win() const;
  std::uint64_t room_for(const std::vector<partition_key>& keys) const;
  bool is_worth_it(const std::vector<partition_key>& keys) const;
  bool can_copy(partition_key key) const;
  bool has_old_kept(const keep::chain& what) const;
  result<void> copy_open_rows(partition_key key, const keep::chain& what,
                              std::string& to) const;
  bool may_replace(partition_key key, keep::row_name upto) const;
  bool still_holds(const gathering& what) const;
  std::uint64_t step_cost(bool urgent);
  result<void> copy_some(std::string& to, std::uint64_t budget,
                         std::uint64_t free);
  result<void> begin_next(std::string& to, std::uint64_t& budget);
  result<void> gather_on(std::uint64_t& budget);
  std::vector<partition_key> in_oldest_file() const;

  file_system& fs_;
  std::string directory_;
  std::uint64_t file_bytes_;
  segment_log log_;
  record_buffer records_;
  std::uint64_t batches_ = 0;
  std::deque<partition_key> to_copy_;           // out of the oldest file
  std::optional<gathering> gathered_;           // the next of them
  std::optional<keep::state_in_pieces> copied_; // to the end of the log
  std::deque<std::uint64_t> used_; // bytes of use when each file began
  std::uint64_t largest_ = 0;      // of a partition, when the newest began
  std::uint64_t news_in_ = 0;      // the last file that has more than copies
  std::atomic<std::uint64_t> written_{0};
  static constexpr auto purge_requested = ~std::uint64_t{0};
  std::atomic<std::uint64_t> purge_through_{0}; // a file; 0: no purge
  const std::shared_ptr<const void> pins_ = std::make_shared<char>();
  std::uint64_t learnt_cost_ = 0; // of the last write, as in `cost_of`
  std::uint64_t news_cost_ = 0;   // of the last append, until a step follows
  std::uint64_t look_at_ = 0;     // once so much is written
  std::atomic<std::uint64_t> needs_free_{
      0}; // bytes that the cleaning waits for
  mutable std::atomic<bool> is_damaged_{false};
  mutable std::atomic<bool> has_unreadable_{false};
  mutable std::mutex mutex_; // guards what follows
  keep::book book_;
  std::map<std::uint64_t, std::uint64_t> ends_; // of the rows in each file
  mutable damaged_files damaged_;
  mutable std::map<partition_key, keep::place>
      unread_; // of use, or not any more
  struct replacement {
    keep::state_in_pieces state;
    bool only_if_unreadable;
  };
  std::deque<replacement> mended_;
  std::set<partition_key> checkpointed_;
  std::size_t mended_bytes_ = 0;
  bool looks_again_ = false; // whatever `look_at_` says
};

} // namespace troupe::disk
