#pragma once

#include <algorithm>
#include <array>

#include <troupe/cluster/entity/format/partition_format.hpp>

/// The paged tables, of which an owner caches some records. A row has the name,
/// the stored letter, the `key_form`, and the first `partition_format` that
/// writes the table. The cursors of splits store positions in this list, so a
/// new row goes last.
#define TROUPE_PAGED_TABLES(ROW)                                               \
  ROW(states, 'E', entity, level_16)                                           \
  ROW(timer_names, 'N', entity, level_16)                                      \
  ROW(timers, 'T', time_and_field, level_16)                                   \
  ROW(recorded, 'I', hash, level_16)                                           \
  ROW(expiries, 'X', time_and_hash, level_16)                                  \
  ROW(maps, 'L', entity, level_16)                                             \
  ROW(map_entries, 'K', field, level_16)                                       \
  ROW(queues, 'H', field, level_16)                                            \
  ROW(queue_items, 'U', field, level_16)                                       \
  ROW(lines, 'W', line_time_and_field, level_16)                               \
  ROW(reply_usage, 'R', hash, level_16)                                        \
  ROW(clients, 'C', no_entity, level_16)                                       \
  ROW(views, 'V', suffix, level_16)                                            \
  ROW(holds, 'G', entity, level_16)                                            \
  ROW(journals, 'J', field, level_16)                                          \
  ROW(receipts, 'D', field, level_16)                                          \
  ROW(commits, 'F', no_entity, level_17)                                       \
  ROW(objects, 'A', field, level_17)                                           \
  ROW(chores, 'Y', entity, level_17)

namespace troupe::entities {

/// The letters are stored.
enum class table : std::uint8_t {
#define TROUPE_ROW(name, letter, ...) name = letter,
  TROUPE_PAGED_TABLES(TROUPE_ROW)
#undef TROUPE_ROW
  // Resident: an owner loads all records.
  old_inboxes = 'Q', // only read; see duties/upgrade.cpp
  outbox = 'O',
  sources = 'S',
  meta = 'M',
  /// Feed positions. The log has them beside the lists, unless they were
  /// inherited in a split.
  places = 'P',
  /// The topic table for the next owner, which the log has beside the lists.
  topics = 'Z',
  /// Never stored: the paged tables are in the node's store, as of this entry.
  base = 'B',
};

/// How the key of a record names its entity, which it follows in a split.
enum class key_form : std::uint8_t {
  entity,              // it is the entity's key
  field,               // it begins with `joined_fields(entity)`
  time_and_field,      // the same, after an `ordered_key`
  line_time_and_field, // the same, after a field and an `ordered_key`
  hash,                // it begins with `ordered_key(hash_of(entity))`
  time_and_hash,       // the same, after an `ordered_key`
  suffix,              // it ends with `append_entity`
  no_entity,           // both halves of a split need the record
};

struct table_row {
  table letter;
  key_form keys;
  partition_format since;
};

inline constexpr std::array paged_tables{
#define TROUPE_ROW(name, letter, keys, since)                                  \
  table_row{table::name, key_form::keys, partition_format::since},
    TROUPE_PAGED_TABLES(TROUPE_ROW)
#undef TROUPE_ROW
};
inline constexpr std::array resident_tables{table::meta, table::old_inboxes,
                                            table::outbox, table::sources};

/// The index in `paged_tables`, or their number if the table is not paged.
constexpr std::size_t index_of_table(table in) {
  std::size_t index = 0;
  while (index < paged_tables.size() && paged_tables[index].letter != in)
    ++index;
  return index;
}

constexpr bool is_paged(table in) {
  return index_of_table(in) < paged_tables.size();
}

constexpr bool has_entities(table in) {
  return is_paged(in)
         && paged_tables[index_of_table(in)].keys != key_form::no_entity;
}

static_assert(
    [] {
      for (std::size_t i = 0; i < paged_tables.size(); ++i)
        if (auto in = paged_tables[i].letter;
            index_of_table(in) != i || in < table{'A'} || in > table{'Z'})
          return false;
      return std::ranges::none_of(resident_tables, is_paged)
             && !is_paged(table::places) && !is_paged(table::topics)
             && !is_paged(table::base);
    }(),
    "each table needs a capital letter of its own");

} // namespace troupe::entities
