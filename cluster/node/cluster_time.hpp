#pragma once

#include <chrono>
#include <cstdint>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// A time of day, as the amount to add to this node's monotonic clock.
using clock_offset = std::chrono::microseconds;

/// This close to the cluster time, a node's own clock is the better reading,
/// because it has crossed no network.
inline constexpr std::chrono::milliseconds clock_tolerance{250};

inline clock_offset offset_of(clock_offset since_1970, boot_time now) {
  return since_1970 - std::chrono::floor<clock_offset>(now);
}

/// The clock that a node acts on. [INV-TIME-1]
inline clock_offset trusted_offset(clock_offset own, clock_offset cluster) {
  return std::chrono::abs(own - cluster) <= clock_tolerance ? own : cluster;
}

/// Microseconds since 1970.
inline std::uint64_t time_at(boot_time now, clock_offset offset) {
  auto time = std::chrono::floor<clock_offset>(now) + offset;
  return time.count() > 0 ? static_cast<std::uint64_t>(time.count()) : 0;
}

} // namespace troupe
