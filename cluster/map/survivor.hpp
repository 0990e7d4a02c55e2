#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Whether corruption on the node's disk may have lost data of the partition.
using data_loss_check = std::function<bool(node_id, partition_key)>;

/// The map of a new cluster, bootstrapped from one node of a cluster that has
/// lost its quorum. The node is down until it reports; regions keep their
/// settings and weights. Partitions saved on its disk continue to wait for it.
/// The state of all others is lost or on disks of former members, which the
/// leader reports when it starts them.
///
/// `at` exceeds every epoch of the old cluster. `merged`: nodes whose replicas
/// were copied to the survivor. `earlier`: partitions that recover from a
/// replica ending in that epoch, even if it is incomplete. `in_sync`: durable
/// partitions that recover with the survivor as their in-sync replica.
shard_map survivor_map(
    const shard_map& last, node_id survivor, std::string cluster_id,
    log_index at, std::set<node_id> merged = {},
    const std::map<partition_key, epoch>& earlier = {},
    const std::set<partition_key>& in_sync = {},
    const data_loss_check& lacks = [](auto, auto) { return false; });

} // namespace troupe
