#pragma once

#include <set>

#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The cursors of the clients that have called one partition.
///
/// Invariants: [INV-ENTITY-6..7] in ../README.md.
class client_table {
public:
  explicit client_table(table_set& tables) : cursors(tables[table::clients]) {}

  bool empty();
  /// Its replies are valid until the cursor changes, or the step ends.
  std::optional<client_cursor> find(std::string_view id);
  void put(std::string_view id, const client_cursor& cursor);
  void drop_replies(std::string_view id);
  /// Removes the replies from some cursors that are older than `scrub_age`.
  /// Returns whether there may be more.
  bool scrub(wall_time now, uptime running);

  /// Does a page of the pass that removes the replies from idle cursors, and
  /// erases all but `idle_max` of them. Returns whether the pass continues.
  bool expire(uptime running, std::size_t idle_max, std::size_t page_records);
  uptime next_expiry() const { return pass_ ? uptime{} : next_pass_; }
  /// The table has cursors of unknown ages.
  void expire_soon() { next_pass_ = {}; }

  paged_table& cursors;
  /// The latest use of any cursor that has expired. Stored in `table::meta`.
  wall_time watermark{};

private:
  struct pass {
    std::string next;
    std::set<std::pair<uptime, std::string>> idle; // the latest ones so far
  };

  void erase_oldest(uptime running);

  std::optional<pass> pass_;
  uptime next_pass_{};
};

} // namespace troupe::entities
