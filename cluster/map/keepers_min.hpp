#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// So many keepers of a partition are never given up, if so many members host
/// its region, in a map of this level.
constexpr std::size_t keepers_min(std::size_t copies_min, std::size_t hosts,
                                  std::uint32_t level) {
  if (hosts == 1 && level >= map_level_last_copies)
    return 1;
  return hosts > 2 ? copies_min : std::max<std::size_t>(1, copies_min - 1);
}

} // namespace troupe
