#pragma once

#include <chrono>
#include <cstdint>

namespace troupe::entities {

inline constexpr std::chrono::seconds timer_late_after{1};

/// The work of a partition since its owner last reset these counts.
struct work_counts {
  std::uint32_t handlers = 0;
  std::uint32_t cache_hits = 0;
  std::uint32_t cache_misses = 0;
  std::uint32_t timers = 0;
  std::uint32_t late_timers = 0;
};

} // namespace troupe::entities
