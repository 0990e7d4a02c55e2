#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::entities {

inline constexpr std::chrono::seconds timer_late_after{1};

/// The work of a partition since its owner last reset these counts.
struct work_counts {
  std::vector<std::uint32_t> runs{}; // of each of the entity type's methods
  std::uint32_t cache_hits = 0;
  std::uint32_t cache_misses = 0;
  std::uint32_t timers = 0;
  std::uint32_t late_timers = 0;
  std::uint32_t object_loads = 0;
  std::uint32_t object_rebuilds = 0;
  std::uint32_t object_snapshots = 0;
  std::chrono::nanoseconds hold_wait{}; // see `contention_meter`
};

} // namespace troupe::entities
