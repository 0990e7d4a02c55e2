#pragma once

#include <chrono>
#include <cstddef>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Until so many partitions are looked at again, so that this takes a small
/// part of a node's time. A look with each tick or entry would make the cost of
/// a job grow with the square of their number.
inline boot_time pause_after(std::size_t partitions) {
  // A glance at so many takes a tenth of that; who does more waits some times
  // as long.
  constexpr std::size_t some = 4096;
  return partitions / some * std::chrono::milliseconds{4};
}

} // namespace troupe
