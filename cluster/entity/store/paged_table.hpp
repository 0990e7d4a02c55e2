#pragma once

#include <cstdint>
#include <exception>
#include <set>
#include <string>

#include <troupe/cluster/entity/store/empty_ranges.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>
#include <troupe/cluster/entity/store/state_table.hpp>
#include <troupe/cluster/entity/store/work_counts.hpp>
#include <troupe/cluster/entity/store/write_list.hpp>

namespace troupe::entities {

/// The number of stored states. Earlier releases did not keep it, so a pass
/// counts their data once.
struct state_census {
  std::uint64_t count = 0;
  std::optional<std::string> uncounted_from{}; // none: the count is complete

  bool covers(std::string_view key) const {
    return !uncounted_from || key < *uncounted_from;
  }
};

/// The state that the tables of one partition share.
struct table_context {
  record_source* source; // null: all data stays in memory
  write_list writes{source != nullptr};
  std::uint64_t next_entry = 1;    // the log entry that gets the next changes
  std::uint64_t applied_entry = 0; // the source has the changes up to here
  std::uint64_t stored_bytes = 0;  // of the paged records of entities
  std::optional<replication::entry_id> required{}; // of the source
  /// A failed read is remembered, because a handler may catch the exception.
  std::exception_ptr read_error{};
  /// If set, sees each change of a paged record.
  std::function<void(table, std::string_view, record_value)> observer{};
  work_counts counts{};
  partition_format format = partition_format::oldest; // in `table::meta`
  std::uint64_t insertions = 0; // of paged records of entities
  state_census census{};        // stored in `table::meta`
  std::size_t cache_bytes = 0;  // of all paged tables
  bool drops_absent = false;    // some table has work for `drop_absent`
};

/// An ordered table in the node's store, seen through a cache. A changed or
/// erased record stays cached until the store has the change, and scans merge
/// both. [INV-STORE-3]
///
/// A returned view is valid until its record changes or `evict` runs.
class paged_table {
public:
  paged_table(table letter, table_context& context)
      : letter_(letter), context_(context) {}

  /// If set, precedes each `write` and `replace`, including those of a split.
  /// It keeps a summary in memory up to date, and does not see `replay`.
  std::function<void(std::string_view key, record_value before,
                     record_value value)>
      on_change;

  /// A record's share of `table_context::stored_bytes`.
  static std::size_t bytes_of(std::string_view key, std::string_view value) {
    constexpr std::size_t framing_bytes = 4;
    return key.size() + value.size() + framing_bytes;
  }

  record_value find(std::string_view key);
  /// As `find`, but it reads into `buffer`, and leaves the cache as it is.
  record_value peek(std::string_view key, std::string& buffer);
  /// Adds the record if `find` would read it from the source.
  void add_if_uncached(std::string_view key, std::set<record_name>& to) {
    if (!is_complete_ && !cache_.find(key))
      to.insert({letter_, std::string{key}});
  }
  /// As `record_source::scan`. The visitor must not use this table.
  void scan(std::string_view from, std::string_view until,
            const record_visitor& visit, scan_order order = {});

  /// Changes or erases a record, and logs the change.
  void write(std::string_view key, record_value value) {
    replace(key, find(key), value);
  }
  /// The same without a read, for a caller that knows the current value.
  void replace(std::string_view key, record_value before, record_value value) {
    if (on_change)
      on_change(key, before, value);
    replace_sized(key, before ? std::optional{before->size()} : std::nullopt,
                  value);
  }
  /// The same for a caller that knows only the size of the current value, in a
  /// table without `on_change`.
  void replace_sized(std::string_view key, std::optional<std::size_t> before,
                     record_value value);
  /// Repeats a logged change.
  void replay(std::string_view key, record_value value);

  /// Each erasure stays in the cache until the source has it.
  void keep_markers() { needs_markers_ = context_.source != nullptr; }
  /// The source has records that the cache lacks.
  void set_partial() { is_complete_ = false; }
  /// For a table of short-lived records. If it is empty now, it needs no reads
  /// until a record is evicted. Returns whether it is.
  bool check_if_empty();
  /// Lets a table with another source of this partition read the keys in
  /// [from, until) as they are now. It needs `keep_markers` from the start.
  void copy_to(paged_table& other, std::string_view from,
               std::string_view until);
  const state_table& cache() const { return cache_; }
  std::size_t cache_bytes() const;
  /// Frees up to this many bytes, sparing recently used records.
  void evict(std::size_t bytes);
  /// The source has taken more changes.
  void applied();
  /// Frees some markers of absent records, if they outnumbered the records
  /// then.
  void drop_absent();

private:
  using record = state_table::record;

  void scan_down(std::string_view from, std::string until,
                 const record_visitor& visit);
  bool scan_range(std::string_view from, std::string_view until,
                  const record_visitor& visit, scan_order order,
                  std::size_t& skipped);
  record_value read(std::string_view key, std::string& buffer);
  record& remember(std::string_view key, record_value value);
  void forget(record& cached);
  void uncache(std::string_view key);
  bool is_clean(const record& cached) const {
    return cached.changed_in <= context_.applied_entry;
  }

  table letter_;
  partition_format since_ = paged_tables.at(index_of_table(letter_)).since;
  bool has_entities_ = has_entities(letter_);
  bool is_complete_ = true;
  table_context& context_;
  state_table cache_;
  std::size_t absent_ = 0;
  /// A complete cache needs no marker for an erased record, but must then stay
  /// complete until the source has the entry that has erased it.
  std::uint64_t unmarked_until_ = 0;
  bool needs_markers_ = false; // eviction is waiting for that
  empty_ranges gaps_;
  std::size_t unevictable_bytes_ = 0; // at the current `applied_entry`
  std::optional<std::string> drop_from_;
  std::string clock_hand_; // the key at which eviction continues
};

/// All paged tables of one partition.
struct table_set : table_context {
  explicit table_set(record_source* from) : table_context{from} {}

  paged_table& operator[](table in) { return all.at(index_of_table(in)); }

#define TROUPE_ROW(name, ...) paged_table{table::name, *this},
  std::array<paged_table, paged_tables.size()> all{
      TROUPE_PAGED_TABLES(TROUPE_ROW)};
#undef TROUPE_ROW
};

} // namespace troupe::entities
