#pragma once

#include <cstdint>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Where the fact of a partition stands among all of a node: the bounds of the
/// part that a heartbeat tells are such numbers.
inline std::uint64_t fact_number(partition_key key) {
  return std::uint64_t{key.region.value} << 32 | key.partition;
}

} // namespace troupe
