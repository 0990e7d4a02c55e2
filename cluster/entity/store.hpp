#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/reply_table.hpp>
#include <troupe/cluster/entity/timer_table.hpp>
#include <troupe/cluster/entity/watch_table.hpp>

namespace troupe::entities {

/// All data of one partition of entities. Every change is also appended to a
/// list of writes; applying these lists in order reproduces the store.
///
/// Threads: none of its own; used inside one actor.
class store {
public:
  /// Without a source, all data stays in memory and no writes are collected.
  explicit store(record_source* source) : context_{source} {}

  // -- persistence (store_format.cpp) -----------------------------------------

  write_list& writes() { return context_.writes; }
  const write_list& writes() const { return context_.writes; }
  /// Completes the list of writes, and begins the next.
  std::string take_writes();
  /// Applies a list of writes or a snapshot. Throws if it is malformed.
  void apply(std::string_view list);
  std::string snapshot();
  /// The size of the paged tables: on disk if they are durable, else in memory.
  std::size_t bytes() const;
  std::size_t bytes_max() const;
  /// The size of the paged records, as counted when they were written.
  std::uint64_t stored_bytes() const { return context_.stored_bytes; }

  // -- the cache --------------------------------------------------------------

  /// Names the log entry that will hold the following changes.
  void begin_entry(replication::entry_id next);
  /// Rethrows the error of any failed read. The store is unusable after one.
  void check_reads() const {
    if (context_.read_error)
      std::rethrow_exception(context_.read_error);
  }
  std::size_t cache_bytes() const;
  /// Frees about this many bytes. Returns false if most of them are changes
  /// that the source does not have yet.
  bool evict(std::size_t bytes);

  // -- splits -----------------------------------------------------------------

  split_state split; // stored in `table::meta`

  paged_table& paged(table in);
  /// As `paged_table::replace`, for any paged table.
  void replace_record(table in, std::string_view key, record_value before,
                      record_value value);
  void observe(decltype(table_context::observer) observer) {
    context_.observer = std::move(observer);
  }
  /// Applies and logs a list of another partition's writes.
  void inherit(std::string_view list);
  /// The records that a child needs to deduplicate as this partition does.
  void copy_cursors(write_list& to) const;
  /// The inherited feed positions since the last call, as StreamPlaces.
  std::vector<std::string> take_feed_positions() {
    return std::exchange(feed_positions_, {});
  }

  // -- entities ---------------------------------------------------------------

  watch_table watches; // not stored
  work_counts& counts() { return context_.counts; }

  paged_table& states() { return states_; }
  timer_table& timers() { return timers_; }
  const timer_table& timers() const { return timers_; }
  paged_table& maps() { return maps_; }
  paged_table& map_entries() { return map_entries_; }

  const text_map<inbox>& inboxes() const { return inboxes_; }
  std::size_t parked_count() const { return parked_count_; }
  const inbox* inbox_of(std::string_view key) const;
  void park(std::string_view key, parked_message message);
  bool erase_parked(std::string_view key, std::uint64_t number);

  // -- channels ---------------------------------------------------------------

  const std::map<sequence, outgoing_ptr>& outbox() const { return outbox_; }
  std::size_t outbox_bytes(const destination& to) const;
  void put_outgoing(outgoing entry);
  void erase_outgoing(sequence number);

  sequence last_from(std::string_view source) const;
  void put_source(std::string_view source, sequence last);

  const client_cursor* client(std::string_view id) const;
  void put_client(std::string_view id, client_cursor cursor);
  /// The latest use of any client cursor that has expired.
  wall_time watermark() const { return watermark_; }

  /// Removes the replies from cursors that are older than `scrub_age`.
  void scrub_clients(wall_time now);

  reply_table& recorded() { return recorded_; }
  const reply_table& recorded() const { return recorded_; }

  // -- expiry -----------------------------------------------------------------

  uptime running{}; // stored in `table::meta`

  /// No cursor becomes idle earlier.
  uptime clients_expire() const { return clients_expire_; }
  /// Removes the replies from idle cursors, and erases all but `count_max` of
  /// these cursors.
  void expire_clients(std::size_t count_max);

private:
  void put_parked(std::string_view key, std::uint64_t number,
                  parked_message message);
  void drop_replies(std::string_view id, client_cursor& cursor);
  std::string meta() const;
  void apply_put(table in, std::string_view key, std::string_view value);
  void apply_erase(table in, std::string_view key);

  table_context context_;
  paged_table states_{table::states, context_};
  timer_table timers_{context_};
  reply_table recorded_{context_};
  paged_table maps_{table::maps, context_};
  paged_table map_entries_{table::map_entries, context_};
  /// In the order of `paged_tables`.
  std::array<paged_table*, paged_tables.size()> paged_{
      &states_,
      &timers_.names,
      &timers_.schedule.records,
      &recorded_.replies,
      &recorded_.expiries.records,
      &maps_,
      &map_entries_};
  std::size_t unevictable_bytes_ = 0; // at the current `applied_entry`
  std::string logged_meta_;
  text_map<inbox> inboxes_;
  std::uint64_t last_parked_ = 0;
  std::size_t parked_count_ = 0;
  std::map<sequence, outgoing_ptr> outbox_;
  std::map<destination, std::size_t> outbox_bytes_;
  text_map<sequence> sources_;
  text_map<client_cursor> clients_;
  uptime clients_expire_ = uptime::max();
  wall_time watermark_{};
  std::vector<std::string> feed_positions_;
};

} // namespace troupe::entities
