#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

/// A key of `table::views` has these parts. Only some marks have a value.
///
///     the id of the view
///     the ordered values of an index, or the `mark_lane` of a mirror
///     the key of the entity, and its length in two bytes
inline constexpr std::size_t view_id_bytes = 6;

/// The numbers are stored.
enum mark_lane : char {
  changed_keys = 0,
  failed_keys = 1, // each was in a batch that has failed
  // The following are no lag, and have a value.
  refused_keys = 2, // each fails alone while others succeed; the error
  partial_keys = 3, // each was sent by a program that lacked some of its fields
};

/// Begins the error of a refused row that has crashed the process.
inline constexpr std::string_view crashed_row_text =
    "the mirror's function has crashed on it; after a fix, run troupectl "
    "resume ";

inline bool has_crashed(std::optional<std::string_view> error) {
  return error && error->starts_with(crashed_row_text);
}

/// The record of `table::meta` that a restore adds to each partition.
inline constexpr std::string_view restored_key = "views/restored";
/// Its value, unless the restore holds work and so may be a rehearsal.
inline constexpr std::string_view restored_for_good = "for good";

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
