#pragma once

#include <algorithm>
#include <cstdint>

namespace troupe::entities {

/// What a partition may store and send, named after the map level from which on
/// all nodes understand it. A partition takes a newer format when the cluster's
/// level allows it, and never goes back. Code asks for a capability, so that
/// each difference between the formats has a name.
enum class partition_format : std::uint8_t {
  level_14 = 14,
  level_15, // released with version 0.2
  level_16, // released with version 0.3
  level_17,
  newest = level_17,
};

constexpr partition_format newest_format_at(std::uint32_t map_level) {
  constexpr auto newest = static_cast<std::uint32_t>(partition_format::newest);
  return static_cast<partition_format>(std::clamp(map_level, 14u, newest));
}

/// Each value is the first format that has the capability.
namespace capability {
inline constexpr auto level_15 = partition_format::level_15;

/// All pending work waits in paged queues. Otherwise the only queues are the
/// `resident_inboxes`, and the outbox window has no limit.
inline constexpr auto paged_queues = level_15;
/// A message names its sender's flow, and its reply the cause of pressure.
inline constexpr auto pressure_details = level_15;
/// Timers have seeds, from which their effects get their ids.
inline constexpr auto timer_seeds = level_15;
/// The number of states and each key's bytes of recorded replies are stored.
inline constexpr auto stored_counts = level_15;
/// A copy of a durable partition needs no memory, so its size has no limit.
inline constexpr auto unlimited_size = level_15;
/// A split copies the clients' cursors like other records, not in its seal.
inline constexpr auto copied_cursors = level_15;
/// The child of a split gets the messages in its parent's window. Otherwise the
/// split waits for their delivery.
inline constexpr auto shared_window = level_15;
inline constexpr auto pauses = level_15;
inline constexpr auto views = level_15;
inline constexpr auto transactions = level_15;

inline constexpr auto level_16 = partition_format::level_16;

/// A new job gets a journal. Otherwise it is an effect, whose progress is in
/// the replies that its receivers have recorded.
inline constexpr auto journals = level_16;
/// A write says that it creates its record.
inline constexpr auto creation_marks = level_16;
/// A step with an undo leaves a receipt. Otherwise all steps are held.
inline constexpr auto undo = level_16;
/// A mirror sets refused rows apart, remembers rows with unknown fields, and
/// removes obsolete rows after a rebuild.
inline constexpr auto mirror_repairs = level_16;
/// A page of an export may end within the timers of one entity.
inline constexpr auto timer_pages = level_16;

inline constexpr auto level_17 = partition_format::level_17;

/// A journal has the effects, queries and asks that have begun.
inline constexpr auto begun_requests = level_17;
/// A message in an inbox says that it is an undo.
inline constexpr auto undo_marks = level_17;
/// A partition remembers its latest committed transactions.
inline constexpr auto commit_history = level_17;

} // namespace capability
} // namespace troupe::entities
