#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace troupe::entities {

/// What a partition may store and send, named after the map level from which on
/// all nodes understand it. A partition takes a newer format when the cluster's
/// level allows it, and never goes back. Code asks for a capability, so that
/// each difference between the formats has a name.
enum class partition_format : std::uint8_t {
  level_16 = 16, // released with version 0.3
  level_17,
  oldest = level_16,
  newest = level_17,
};

constexpr partition_format newest_format_at(std::uint32_t map_level) {
  using enum partition_format;
  return static_cast<partition_format>(std::clamp<std::uint32_t>(
      map_level, std::to_underlying(oldest), std::to_underlying(newest)));
}

/// Each value is the first format that has the capability.
namespace capability {
inline constexpr auto level_17 = partition_format::level_17;

/// A journal has the effects, queries and asks that have begun.
inline constexpr auto begun_requests = level_17;
/// A message in an inbox says that it is an undo.
inline constexpr auto undo_marks = level_17;
/// A partition remembers its latest committed transactions.
inline constexpr auto commit_history = level_17;
/// A state may be an object, which is stored as a snapshot and events.
inline constexpr auto objects = level_17;

} // namespace capability
} // namespace troupe::entities
