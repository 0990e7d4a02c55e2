// What a strategy is told of a region and its nodes, and the plan that it
// makes.
#include <algorithm>

#include <troupe/cluster/coordinator/ownership_planner.hpp>
#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe {

// May be given partitions of the region; not if it is about to leave.
bool ownership_planner::takes_more(const region_record& region,
                                   const node_record& node) const {
  return node.available() && !membership_.is_leaving(node.id)
         && shard_map::can_host(region, node);
}

// Hosts that have no partition yet, and whose programs name no keys though
// others do: the keys of what they got would rest.
std::set<node_id> ownership_planner::keyless(const region_record& region,
                                             const shard_map& map) const {
  auto names = [&](node_id id) {
    return view_.named_keys.names(id, region.id);
  };
  bool any =
      std::any_of(region.hosts.begin(), region.hosts.end(), [&](auto id) {
        auto* node = map.node(id);
        return names(id) && node && takes_more(region, *node);
      });
  std::set<node_id> out;
  for (auto id : region.hosts)
    if (any && !names(id))
      out.insert(id);
  if (!out.empty())
    for (auto& a : region.partitions)
      out.erase(final_owner(a));
  return out;
}

// Hosts that lack disk space or memory, if others suit all partitions as well.
// They get no more partitions, and a full disk also gives up those that it has.
std::set<node_id>
ownership_planner::without_capacity(const region_record& region,
                                    const shard_map& map,
                                    const std::set<node_id>& keyless) const {
  auto& reports = view_.reports;
  std::vector<const node_record*> hosts;
  for (auto id : region.hosts)
    if (auto* node = map.node(id);
        node && takes_more(region, *node) && !keyless.contains(id))
      hosts.push_back(node);
  auto shortage = [&](const node_record* node) {
    return reports.lacks_disk_or_memory(node->id, region)
           + reports.is_exhausted(node->id, region);
  };
  std::set<node_id> out;
  for (auto* node : hosts) {
    auto has_peer = [&](std::string_view wants) {
      return std::ranges::any_of(hosts, [&](auto* other) {
        return shortage(other) < shortage(node)
               && fit_of(*other, wants) <= fit_of(*node, wants);
      });
    };
    if (shortage(node) > 0 && has_peer({})
        && std::ranges::all_of(region.settings.wants, has_peer,
                               &partition_wish::label))
      out.insert(node->id);
  }
  return out;
}

placement_input
ownership_planner::input_for(const region_record& region, const shard_map& map,
                             const region_loads::by_node& other) const {
  placement_input in;
  in.region = region.settings.name;
  in.roles = region.settings.roles;
  auto keyless = this->keyless(region, map);
  auto full = without_capacity(region, map, keyless);
  auto keeping = full; // what they have
  std::erase_if(keeping, [&](node_id id) {
    return view_.reports.lacks_disk_space(id, region);
  });
  for (auto& [id, node] : map.nodes()) {
    if (node.intent == intent::restart)
      keeping.insert(id);
    placement_node row;
    row.id = id;
    row.name = node.name;
    row.weight = node.weight;
    row.roles = node.roles;
    row.labels.assign(node.labels.begin(), node.labels.end());
    row.eligible =
        takes_more(region, node) && !keyless.contains(id) && !full.contains(id);
    if (auto i = other.find(id); i != other.end())
      row.other_load = i->second;
    row.reserved = node.reserved;
    in.nodes.push_back(std::move(row));
  }
  for (partition_id p = 0; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    placement_partition row;
    row.partition = p;
    row.owner = final_owner(a);
    row.weight = a.weight;
    row.since = a.epoch;
    bool free = a.stage == stage::unassigned && !a.quarantined;
    bool is_postponed = a.stage == stage::running
                        && postponed_.waits({region.id, p})
                        && map.node(a.owner)->intent == intent::none;
    row.movable = free
                  || (a.stage == stage::running && !keeping.contains(a.owner)
                      && !is_postponed);
    row.wants = wanted_by(region.settings.wants, p);
    if (a.replicas)
      row.keepers = a.replicas->nodes;
    // A planned move loses nothing, so one that runs does not wait.
    auto spill = region.settings.spill;
    row.waits = free ? spill > spill.zero() && !parking_.is_over({region.id, p})
                     : spill == never_spills;
    in.partitions.push_back(row);
  }
  return in;
}

strategy_result
ownership_planner::strategy_of(const region_record& region) const {
  if (auto own = strategies_.find(region.settings.strategy);
      own != strategies_.end())
    return own->second;
  auto& options = region.settings.strategy_options;
  return make_strategy(region.settings.strategy,
                       {options.begin(), options.end()});
}

plan_result
ownership_planner::plan_for(boot_time now, const region_record& region,
                            const shard_map& map,
                            const region_loads::by_node& other) const {
  auto made = strategy_of(region);
  if (auto* refused = std::get_if<placement_refusal>(&made))
    return *refused;
  auto& strategy = *std::get<placement_strategy_ptr>(made);
  if (auto* by_load = dynamic_cast<const load_strategy*>(&strategy))
    return balancer_.plan(now, region.id, input_for(region, map, other),
                          *by_load);
  user_code running{[&](user_call& call) {
    call = {.region = region.settings.name,
            .activity = "the placement strategy"};
  }};
  return make_plan(input_for(region, map, other), strategy);
}

plan_result ownership_planner::preview(boot_time now,
                                       const region_record& region,
                                       const shard_map& map) {
  return plan_for(now, region, map, loads_.beside(region.id, map));
}

} // namespace troupe
