#pragma once

#include <algorithm>
#include <cstddef>
#include <map>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// The size below which a partition's set of in-sync replicas never shrinks,
/// given the number of members that host its region.
constexpr std::size_t replicas_min(std::size_t copies_min, std::size_t hosts) {
  if (hosts == 1)
    return 1;
  return hosts > 2 ? copies_min : std::max<std::size_t>(1, copies_min - 1);
}

inline std::size_t replicas_min(const region_record& region,
                                const std::map<node_id, node_record>& nodes) {
  auto members = std::ranges::count_if(region.hosts, [&](node_id id) {
    auto node = nodes.find(id);
    return node != nodes.end() && node->second.is_member();
  });
  return replicas_min(region.settings.copies_min,
                      static_cast<std::size_t>(members));
}

template <class Replicas, class IsFull>
bool needs_full_replica(const Replicas& all, IsFull is_full,
                        std::size_t minimum) {
  auto full = static_cast<std::size_t>(std::ranges::count_if(all, is_full));
  return full > 0 && all.size() - full < minimum;
}

} // namespace troupe
