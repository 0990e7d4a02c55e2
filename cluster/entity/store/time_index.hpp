#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// A paged table that is ordered by time. It reads only the near future, and
/// never passes over the deleted records of the past again.
class time_index {
public:
  struct item {
    wall_time at;
    std::string id;
    std::string value;
  };

  time_index(paged_table& in, std::chrono::milliseconds lookahead)
      : records(in), lookahead_(lookahead) {
    records.on_change = [this](auto key, auto before, auto value) {
      if (value && (count == 0 || key < floor_))
        floor_ = key;
      count += value.has_value() - before.has_value();
    };
  }

  static std::string key_of(wall_time at, std::string_view id) {
    return ordered_key(at.time_since_epoch().count()).append(id);
  }
  static item item_of(std::string_view key, std::string_view value) {
    if (key.size() < ordered_number_bytes)
      throw malformed_data{};
    return {time_of(key), std::string{key.substr(ordered_number_bytes)},
            std::string{value}};
  }

  /// The item must not exist yet.
  void add(wall_time at, std::string_view id, std::string_view value) {
    records.replace(key_of(at, id), std::nullopt, value);
  }
  void erase(wall_time at, std::string_view id) {
    records.write(key_of(at, id), std::nullopt);
  }

  /// No item is due before this time. None: there are no items.
  std::optional<wall_time> earliest() const {
    return count == 0 ? std::nullopt : std::optional{time_of(floor_)};
  }

  /// The earliest items that are due, read in one pass.
  std::vector<item> due(wall_time now, std::size_t count_max) {
    std::vector<item> found;
    if (count == 0 || time_of(floor_) > now)
      return found;
    auto horizon = key_of(now + lookahead_, {}), first = horizon;
    records.scan(floor_, horizon, [&](auto key, auto value) {
      if (found.empty())
        first = key;
      if (time_of(key) > now)
        return false;
      found.push_back(item_of(key, value));
      return found.size() < count_max;
    });
    floor_ = std::move(first);
    return found;
  }

  paged_table& records;
  std::uint64_t count = 0; // stored in `table::meta`

private:
  static wall_time time_of(std::string_view key) {
    return wall_time{
        std::chrono::milliseconds{ordered_number<std::int64_t>(key)}};
  }

  std::chrono::milliseconds lookahead_;
  std::string floor_; // no key is less
};

} // namespace troupe::entities
