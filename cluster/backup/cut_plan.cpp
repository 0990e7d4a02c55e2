#include <troupe/cluster/backup/cut_plan.hpp>

namespace troupe::backup {

region_growths growths_in(const shard_map& map) {
  region_growths growths;
  for (auto& [id, region] : map.regions())
    growths[id] = region.growth;
  return growths;
}

stopped_partitions stopped_in(const shard_map& map) {
  stopped_partitions stopped;
  for (auto& [id, region] : map.regions())
    for (partition_id p = 0;
         region.settings.durable() && p < region.partitions.size(); ++p)
      if (auto& row = region.partitions[p]; row.stage != stage::running)
        stopped[{id, p}] = row.version;
  return stopped;
}

cut_coordinator::plan plan_of(const shard_map& map) {
  cut_coordinator::plan plan{{}, {}, growths_in(map), stopped_in(map)};
  for (auto& [id, record] : map.nodes())
    if (record.liveness == liveness::up)
      plan.nodes.insert(id);
  for (auto& [id, region] : map.regions())
    for (partition_id p = 0;
         region.settings.durable() && p < region.partitions.size(); ++p)
      if (region.partitions[p].replicas || !plan.stopped.contains({id, p}))
        plan.partitions.insert({id, p});
  return plan;
}

// Each in-sync replica has all that the partition has released. An owner may
// release more at any time, so only its own hold and image fit together.
std::vector<node_id> sources_of(const shard_map& map, partition_key key) {
  auto& row = *map.find(key);
  if (row.awaits_restore())
    return {};
  if (!row.replicas)
    return {node_id{}};
  auto nodes = row.replicas->nodes;
  std::erase_if(nodes, [&](node_id one) {
    return !map.is_up(one) || (map.is_up(row.owner) && one != row.owner);
  });
  return nodes;
}

} // namespace troupe::backup
