#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// That node's disk is damaged, and may have had more of the partition.
using may_lack = std::function<bool(node_id, partition_key)>;

/// The map of a new cluster that begins with one node of an earlier one, whose
/// majority is lost. The node is down until it says that it is up; regions keep
/// their settings and weights. What waits on the node's disk waits on; of every
/// other partition the state is gone, or on disks that belong to no member any
/// more: the leader says so when it starts them.
///
/// `at`: greater than every epoch of the earlier cluster. `also`: nodes whose
/// copies of durable partitions the survivor has got. `earlier`: partitions
/// that go on from a copy which ends in that epoch, whatever it lacks. `kept`:
/// durable ones that go on from the survivor's disk; it is their keeper.
shard_map survivor_map(
    const shard_map& last, node_id survivor, std::string cluster_id,
    log_index at, std::set<node_id> also = {},
    const std::map<partition_key, epoch>& earlier = {},
    const std::set<partition_key>& kept = {},
    const may_lack& lacks = [](auto, auto) { return false; });

} // namespace troupe
