#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

/// A key of `table::views` has these parts, and its value is empty:
///
///     the id of the view
///     the ordered values of an index, or the `mark_lane` of a mirror
///     the key of the entity, and its length in two bytes
inline constexpr std::size_t view_id_bytes = 6;

/// The numbers are stored.
enum mark_lane : char {
  changed_keys = 0,
  failed_keys = 1, // the destination has refused each of them alone
};

inline void append_entity(std::string& to, std::string_view entity) {
  to += entity;
  to += static_cast<char>(entity.size() >> 8);
  to += static_cast<char>(entity.size());
}

inline std::string_view entity_in(std::string_view key) {
  if (key.size() < 2)
    throw malformed_data{};
  auto end = key.size() - 2;
  auto size = ordered_number<std::size_t>(key.substr(end));
  if (size > end)
    throw malformed_data{};
  return key.substr(end - size, size);
}

} // namespace troupe::entities
