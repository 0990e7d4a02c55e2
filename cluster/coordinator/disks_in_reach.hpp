#pragma once

#include <cstddef>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Whether a node could own a durable partition, as far as links go. Of the
/// nodes that are up, and keep it or could, it needs `copies_min`. Names one
/// that it lacks if they are too few; `is_apart` says whom it has no link to.
template <class Predicate>
node_id disk_out_of_reach(const shard_map& map, partition_key key,
                          const Predicate& is_apart) {
  const auto& region = *map.region(key.region);
  const auto& keepers = region.partitions[key.partition].keepers;
  const keeper_places places{map.nodes(), region};
  node_id out;
  std::size_t disks = 0;
  for (const auto& [id, node] : map.nodes()) {
    if (!map.is_up(id)
        || !(places.may_keep(id) || (keepers && keepers->has(id))))
      continue;
    if (is_apart(id))
      out = id;
    else
      ++disks;
  }
  return disks < map.keepers_min(region) ? out : node_id{};
}

} // namespace troupe
