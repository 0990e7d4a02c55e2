#pragma once

#include <cstddef>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// To own a durable partition, a node needs links to `replicas_min` nodes that
/// are up and have or could get a replica. If it has too few, returns one of
/// the nodes that it cannot reach.
template <class Predicate>
node_id unreachable_replica(const shard_map& map, partition_key key,
                            const Predicate& is_unreachable) {
  const auto& region = *map.region(key.region);
  const auto& replicas = region.partitions[key.partition].replicas;
  const replica_placement placement{map.nodes(), region};
  node_id out;
  std::size_t reachable = 0;
  for (const auto& [id, node] : map.nodes()) {
    if (!map.is_up(id)
        || !(placement.may_replicate(id) || (replicas && replicas->has(id))))
      continue;
    if (is_unreachable(id))
      out = id;
    else
      ++reachable;
  }
  return reachable < map.replicas_min(region) ? out : node_id{};
}

} // namespace troupe
