// Keeps nodes below their memory limits. [INV-COORD-13]
#include <troupe/cluster/coordinator/coordinator.hpp>

namespace troupe {

// The plans change when a node reaches its limit, or has room again.
void coordinator::note_memory(node_id from, const proto::Facts& facts,
                              const shard_map& map) {
  auto& memory = facts.memory();
  memory_use next{memory.used(), memory.limit(), memory.partitions()};
  if (view_.reports.set_memory(from, next).is_near_limit()
      == next.is_near_limit())
    return;
  for (auto& [id, region] : map.regions())
    ownership_.replan(id);
}

node_id coordinator::largest_unabsorbable(const shard_map& map) const {
  std::uint64_t headroom = 0;
  std::vector<node_id> hosts;
  for (auto& [id, node] : map.nodes()) {
    if (!node.available())
      continue;
    if (view_.reports.of(id).memory.limit == 0)
      return {};
    headroom += view_.reports.of(id).memory.headroom();
    hosts.push_back(id);
  }
  node_id largest;
  for (auto id : hosts)
    if (auto& memory = view_.reports.of(id).memory;
        hosts.size() > 1 && memory.partitions > 0
        && memory.used > headroom - memory.headroom()
        && memory.used > view_.reports.of(largest).memory.used)
      largest = id;
  return largest;
}

} // namespace troupe
