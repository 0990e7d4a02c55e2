#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// What it takes of the map to make sense of a log of events, whose rows name
/// regions by their ids: a snapshot without nodes and partitions.
proto::MapSnapshot region_list(const std::vector<region_record>& regions,
                               log_index version, region_id next,
                               std::uint32_t level);

/// A map of that node alone. Each durable partition in it has had a state, on
/// disks that are not known. None: the list is of a later release.
std::optional<shard_map> map_of_regions(proto::MapSnapshot list,
                                        const node_record& node);

} // namespace troupe
