#pragma once

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/store/time_index.hpp>

namespace troupe::entities {

/// The place in the schedule of timers that wait in a line.
inline constexpr wall_time end_of_time{std::chrono::milliseconds{1LL << 62}};

struct named_timer {
  std::string key; // of the entity
  std::string name;
  timer value;
  wall_time fires_at;
};

/// The timers of one partition, by entity and by time.
class timer_table {
public:
  explicit timer_table(table_set& tables)
      : names(tables[table::timer_names]),
        schedule(tables[table::timers], std::chrono::seconds{2}) {}

  /// The times at which an entity's timers fire, by name.
  text_map<wall_time> of(std::string_view key);
  static text_map<wall_time> decode_names(std::string_view rest);
  timer get(std::string_view key, std::string_view name, wall_time fires_at);
  /// `fires_at` is later than the timer's `due` if that had passed or it waits,
  /// and earlier after the time has gone back.
  void put(std::string_view key, std::string_view name, const timer& value,
           wall_time fires_at);
  void mark_skipped(std::string_view key, std::string_view name);
  void erase(std::string_view key, std::string_view name);
  std::optional<named_timer> first_due(wall_time now, key_range own);

  /// Notices if the time has gone back. A pass over the schedule then brings
  /// repeating timers to at most one period ahead. [INV-ENTITY-12]
  void set_time(wall_time now);
  bool is_rewinding() const { return rewind_.has_value(); }
  void rewind_page(wall_time now, key_range own);

  /// No timer was scheduled at a later time. Stored in `table::meta`.
  wall_time latest_time{};
  paged_table& names;
  time_index schedule;

private:
  struct rewind {
    wall_time latest_time; // since the pass began
    std::string next_key;
  };

  bool unschedule(std::string_view key, std::string_view name,
                  text_map<wall_time>& all);
  void write_names(std::string_view key, const text_map<wall_time>& all);

  std::optional<rewind> rewind_;
};

} // namespace troupe::entities
