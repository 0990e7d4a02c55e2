#pragma once

#include <cstdint>
#include <optional>

#include <troupe/cluster/map/types.hpp>

/// A partition that subscribes has a hub of its own, which moves with it. To
/// topic tables it is a node with an id that no real node has, and whose
/// incarnations are the partition's epochs.
namespace troupe::topics {

inline constexpr std::uint64_t partition_hub_bit = std::uint64_t{1} << 63;

inline node_id hub_of(partition_key key) {
  return node_id{partition_hub_bit | std::uint64_t{key.region.value} << 24
                 | key.partition};
}

/// None for a real node.
inline std::optional<partition_key> partition_of_hub(node_id hub) {
  static_assert(partitions_max <= 1u << 24);
  if ((hub.value & partition_hub_bit) == 0)
    return std::nullopt;
  return partition_key{region_id{static_cast<std::uint32_t>(hub.value >> 24)},
                       static_cast<partition_id>(hub.value % (1u << 24))};
}

} // namespace troupe::topics
