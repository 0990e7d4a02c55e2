#pragma once

#include <troupe/cluster/backup/cut_coordinator.hpp>
#include <troupe/cluster/map/shard_map.hpp>

/// What one version of the shard map requires of a cut.
namespace troupe::backup {

region_growths growths_in(const shard_map& map);
stopped_partitions stopped_in(const shard_map& map);
cut_coordinator::plan plan_of(const shard_map& map);

/// The nodes whose stored image may stand for a partition that does not run.
/// One that has no data yet needs no image, and has the node 0. With no node at
/// all, there is no cut.
std::vector<node_id> sources_of(const shard_map& map, partition_key key);

} // namespace troupe::backup
