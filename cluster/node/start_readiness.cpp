#include <troupe/cluster/node/start_readiness.hpp>

#include <algorithm>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/map/pause_after.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

static std::vector<std::string>
members_without_link(const start_readiness::observation& seen) {
  std::vector<std::string> names;
  for (auto& [id, node] : seen.map.nodes())
    if (auto path = seen.paths.find(id);
        id != seen.self && seen.map.is_up(id)
        && (path == seen.paths.end() || path->second))
      names.push_back(node.name);
  return names;
}

// A partition without an owner gives no copies.
static std::size_t replicas_to_copy(const start_readiness::observation& seen) {
  std::size_t count = 0;
  for (auto& [id, region] : seen.map.regions()) {
    if (!region.settings.durable())
      continue;
    replica_placement placement{seen.map.nodes(), region,
                                seen.findings.full_nodes};
    for (auto& row : region.partitions)
      if (row.replicas && row.stage != stage::unassigned
          && seen.map.is_up(row.owner)
          && row.replicas->nodes.size() < region_settings::copies
          && placement.can_join(seen.self, *row.replicas))
        ++count;
  }
  return count;
}

void start_readiness::update(boot_time now, const observation& seen) {
  if (awaited_.empty() || now < next_update_)
    return;
  next_update_ = now + 20 * pause_after(seen.map.partitions());
  auto members = members_without_link(seen);
  auto replicas = replicas_to_copy(seen);
  if (replicas > 0 && seen.facts.is_copying)
    progress_at_ = now;
  replicas = std::max(replicas, seen.facts.loading.size());
  // Its replicas can be counted only once the node hosts their regions.
  auto missing =
      seen.unannounced_regions > 0 ? SIZE_MAX - 1 : members.size() + replicas;
  if (missing < fewest_missing_) {
    fewest_missing_ = missing;
    progress_at_ = now;
  }
  if (missing == 0 || now - progress_at_ >= patience)
    awaited_.clear();
  else if (!members.empty())
    awaited_ = "a direct link to " + list_of(members);
  else if (replicas > 0)
    awaited_ = "the replicas of " + std::to_string(replicas) + " partitions";
  else
    awaited_ = "its regions to enter the shard map";
}

} // namespace troupe
