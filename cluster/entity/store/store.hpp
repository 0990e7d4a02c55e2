#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/format/pause_list.hpp>
#include <troupe/cluster/entity/store/client_table.hpp>
#include <troupe/cluster/entity/store/commit_history.hpp>
#include <troupe/cluster/entity/store/contention_meter.hpp>
#include <troupe/cluster/entity/store/hold_table.hpp>
#include <troupe/cluster/entity/store/job_table.hpp>
#include <troupe/cluster/entity/store/outbox_window.hpp>
#include <troupe/cluster/entity/store/reply_table.hpp>
#include <troupe/cluster/entity/store/timer_table.hpp>
#include <troupe/cluster/entity/store/view_table.hpp>
#include <troupe/cluster/entity/store/watch_table.hpp>

namespace troupe::entities {

/// All data of one partition of entities. Every change is also appended to a
/// list of writes; applying these lists in order reproduces the store.
///
/// Threads: none of its own; used inside one actor.
class store {
public:
  /// Without a source, all data stays in memory and no writes are collected.
  explicit store(record_source* source)
      : limits(source ? size_limits{} : limits_in_memory), tables_(source) {
    queues_.on_save = [this](const queue& one) { contention_.changed(one); };
  }

  size_limits limits;

  // -- persistence (store_format.cpp) -----------------------------------------

  write_list& writes() { return tables_.writes; }
  const write_list& writes() const { return tables_.writes; }
  /// Completes the list of writes, and begins the next.
  std::string take_writes();
  /// Applies a list of writes or a snapshot. Throws if it is malformed.
  void apply(std::string_view list);
  std::string snapshot();
  /// The size of the paged tables: on disk if they are durable, else in memory.
  std::size_t bytes() const;
  std::size_t bytes_max() const {
    return tables_.source ? SIZE_MAX : limits.partition_bytes;
  }
  /// One key's recorded replies never fill the partition.
  std::size_t reply_quota() const {
    return tables_.source ? limits.partition_bytes / 2
                          : bytes_max() - std::min(bytes(), bytes_max());
  }
  /// The size of the paged records, as counted when they were written.
  std::uint64_t stored_bytes() const { return tables_.stored_bytes; }

  /// The paged records that this owner has added.
  std::uint64_t insertions() const { return tables_.insertions; }

  partition_format format() const { return tables_.format; }
  /// Takes a `capability`.
  bool has(partition_format first) const { return format() >= first; }
  void upgrade_to(partition_format next) {
    tables_.format = std::max(format(), next);
  }

  // -- the cache --------------------------------------------------------------

  /// Names the log entry that will hold the following changes.
  void begin_entry(replication::entry_id next);
  /// Rethrows the error of any failed read. The store is unusable after one.
  void check_reads() const {
    if (tables_.read_error)
      std::rethrow_exception(tables_.read_error);
  }
  std::size_t cache_bytes() const { return tables_.cache_bytes; }
  /// Frees about this many bytes. Returns false if most of them are changes
  /// that the source does not have yet.
  bool evict(std::size_t bytes);

  // -- splits -----------------------------------------------------------------

  split_state split; // stored in `table::meta`

  paged_table& paged(table in) { return tables_[in]; }
  void observe(decltype(table_context::observer) observer) {
    tables_.observer = std::move(observer);
  }
  /// Applies and logs a list of another partition's writes.
  void inherit(std::string_view list);
  /// The records that a child needs to deduplicate, pause and maintain views as
  /// this partition does, except for the clients' cursors.
  void copy_cursors(write_list& to);
  /// The inherited feed positions since the last call, as StreamPlaces.
  std::vector<std::string> take_feed_positions() {
    return std::exchange(feed_positions_, {});
  }

  // -- entities ---------------------------------------------------------------

  watch_table watches; // not stored
  work_counts& counts() { return tables_.counts; }

  paged_table& states() { return paged(table::states); }
  const state_census& census() const { return tables_.census; }
  /// Advances the census. Its progress is logged with the next write.
  void count_page();
  /// As `paged_table::replace`, and updates the views.
  void replace_state(std::string_view key, record_value before,
                     record_value value) {
    views_.changed(key, before, value);
    states().replace(key, before, value);
  }
  view_table& views() { return views_; }
  hold_table& holds() { return holds_; }
  hold_table& receipts() { return receipts_; }
  commit_history commits() { return commit_history{paged(table::commits)}; }
  std::array<hold_table*, 2> holds_and_receipts() {
    return {&holds_, &receipts_};
  }
  bool has_open_steps() const {
    return !holds_.keys().empty() || !receipts_.keys().empty();
  }
  contention_meter& contention() { return contention_; }
  timer_table& timers() { return timers_; }
  const timer_table& timers() const { return timers_; }
  paged_table& maps() { return paged(table::maps); }
  paged_table& map_entries() { return paged(table::map_entries); }

  // -- pending work -----------------------------------------------------------

  /// The records of that table. Until they are converted, `queues` is
  /// incomplete.
  std::map<std::string, std::string, std::less<>> old_inboxes;
  bool is_upgrading() const { return !old_inboxes.empty(); }

  queue_table& queues() { return queues_; }
  job_table& jobs() { return jobs_; }
  std::uint64_t next_item_number() { return ++last_item_; }
  void skip_item_numbers(std::uint64_t used) {
    last_item_ = std::max(last_item_, used);
  }
  /// The limit for one queue of one key.
  std::size_t backlog_bytes_max() const { return limits.backlog_bytes; }

  /// Takes an entity out of its timers' lines, unless one of them still waits.
  void forget_waiting_timers(std::string_view key);

  const pause_list& pauses() const { return pauses_; }
  void set_pauses(pause_list next);
  /// Grows with each change.
  std::uint64_t pauses_version() const {
    return pauses_.stored.generation() * 2 * pauses_max
           + pauses_.stored.filters().size();
  }

  // -- channels ---------------------------------------------------------------

  outbox_window& window() { return window_; }

  sequence last_from(std::string_view source) const;
  void put_source(std::string_view source, sequence last);

  client_table& clients() { return clients_; }

  reply_table& recorded() { return recorded_; }
  const reply_table& recorded() const { return recorded_; }

  // -- expiry -----------------------------------------------------------------

  uptime running{}; // stored in `table::meta`
  /// How far the clock of the queues is ahead of that. Stored likewise.
  uptime retry_lead{};

private:
  void put_pauses(write_list& to) const;
  void inherit_pauses(std::string_view bytes);
  std::string meta() const;
  void apply_put(table in, std::string_view key, std::string_view value);
  void apply_erase(table in, std::string_view key);

  table_set tables_;
  timer_table timers_{tables_};
  reply_table recorded_{tables_, limits};
  queue_table queues_{tables_[table::queues], tables_[table::queue_items],
                      tables_[table::lines]};
  job_table jobs_{tables_[table::journals], queues_, limits};
  client_table clients_{tables_};
  view_table views_{tables_};
  hold_table holds_{tables_, table::holds};
  hold_table receipts_{tables_, table::receipts};
  contention_meter contention_{tables_.counts};
  std::string logged_meta_;
  std::uint64_t last_item_ = 0;
  pause_list pauses_;
  outbox_window window_{tables_.writes, limits};
  text_map<sequence> sources_;
  std::vector<std::string> feed_positions_;
};

} // namespace troupe::entities
