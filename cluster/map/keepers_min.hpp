#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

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

inline std::size_t keepers_min(const region_record& region,
                               const std::map<node_id, node_record>& nodes,
                               std::uint32_t level) {
  auto members = std::ranges::count_if(region.hosts, [&](node_id id) {
    auto node = nodes.find(id);
    return node != nodes.end() && node->second.is_member();
  });
  return keepers_min(region.settings.copies_min,
                     static_cast<std::size_t>(members), level);
}

/// Fewer than the `least` are left of the keepers without those that are full.
template <class Keepers, class IsFull>
bool needs_full_keeper(const Keepers& all, IsFull is_full, std::size_t least) {
  auto full = static_cast<std::size_t>(std::ranges::count_if(all, is_full));
  return full > 0 && all.size() - full < least;
}

} // namespace troupe
