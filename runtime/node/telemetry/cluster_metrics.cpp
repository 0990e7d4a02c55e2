#include <troupe/runtime/node/telemetry/cluster_metrics.hpp>

#include <set>

#include <troupe/runtime/node/telemetry/region_metrics.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

static void add_conditions(metrics::registry& to, const health::problems& all) {
  constexpr std::array severities{"urgent", "warning", "remark"};
  for (auto& one : all)
    to.level(
          "troupe_condition",
          "1 while a health condition holds for this subject.",
          {{"condition", one.id},
           {"severity", severities[static_cast<int>(health::severity_of(one))]},
           {"subject", one.subject}})
        .set(1);
}

std::string metrics_with_cluster(metrics::registry& to, node_view& view,
                                 const health::problems& conditions) {
  using management::node_state;
  std::map<node_state, double> nodes_by_state;
  std::set<node_id> running;
  for (auto& node : view.nodes()) {
    ++nodes_by_state[node.state];
    if (management::runs(node.state))
      running.insert(node.id);
  }
  for (auto state :
       {node_state::joining, node_state::up, node_state::draining,
        node_state::drained, node_state::restarting, node_state::suspected,
        node_state::stopped, node_state::down})
    to.level("troupe_nodes", "Nodes in the cluster by status.",
             {{"status", std::string{management::to_string(state)}}})
        .set(nodes_by_state[state]);
  auto now = view.node.map.state();
  metrics::registry of_regions; // anew each time, as they may be deleted
  add_conditions(of_regions, conditions);
  for (auto& region : view.regions()) {
    of_regions
        .level("troupe_parked_partitions",
               "Partitions waiting for a node that matches their affinity.",
               {{"region", region.region}})
        .set(region.parked);
    // Without a lease, this node's map may be out of date.
    auto unknown =
        now.lease_end > boot_now() ? 0 : std::exchange(region.running, 0);
    for (auto& [stage, count] :
         {std::pair{"unassigned", region.unassigned},
          std::pair{"starting", region.starting},
          std::pair{"running", region.running},
          std::pair{"pausing", region.pausing}, std::pair{"unknown", unknown}})
      of_regions
          .level("troupe_partitions",
                 "Partitions in the cluster by stage. Without a quorum, "
                 "running ones count as unknown.",
                 {{"region", region.region}, {"stage", stage}})
          .set(count);
  }
  auto* service = view.node.actors->entities();
  auto backlog = service ? service->backlog() : entities::entity_backlog{};
  for (auto* region : view.plane().regions().all())
    if (!region->deleted)
      add_region_metrics(of_regions, *region, backlog.regions[region->name]);
  auto counts = [&](node_id id) { return running.contains(id); };
  auto members = view.node.map.nodes();
  auto blocked = view.node.map.blocked();
  for (auto& region : view.node.map.regions()) {
    if (!region.settings.durable())
      continue;
    for (auto host : region.hosts)
      if (members.contains(host) && members.at(host).is_member())
        of_regions
            .level("troupe_durable_blocked",
                   "1 while replies are blocked waiting for this replica.",
                   {{"region", region.settings.name},
                    {"keeper", members.at(host).name}})
            .set(blocked.contains({region.settings.name, host}) ? 1 : 0);
    std::map<std::ptrdiff_t, double> copies{{0, 0}, {1, 0}, {2, 0}, {3, 0}};
    for (auto& a : region.partitions)
      ++copies[a.replicas ? std::min<std::ptrdiff_t>(
                   3, std::count_if(a.replicas->nodes.begin(),
                                    a.replicas->nodes.end(), std::cref(counts)))
                          : 0];
    for (auto& [disks, partitions] : copies)
      of_regions
          .level("troupe_durable_partitions",
                 "Durable partitions by number of in-sync replicas on running "
                 "nodes; 3 is fully "
                 "replicated.",
                 {{"region", region.settings.name},
                  {"disks", std::to_string(disks)}})
          .set(partitions);
  }
  to.level("troupe_backup_age_seconds",
           "Age of the cluster's last backup; -1 if there is none.")
      .set(std::chrono::duration<double>{
          view.backup_age().value_or(std::chrono::seconds{-1})}
               .count());
  to.level("troupe_backup_interval_seconds",
           "Time between two reports of the follower that made the last "
           "backup; 0 if none did.")
      .set(static_cast<double>(view.node.map.state().backup_interval_ms)
           / 1000);
  to.level("troupe_map_level",
           "Cluster feature version of this node's shard map.")
      .set(now.level);
  to.level("troupe_voters", "Voting members of the coordinator group.")
      .set(static_cast<double>(now.members.voters.size()));
  to.level("troupe_term", "Current Raft term of the coordinator group.")
      .set(static_cast<double>(now.leadership.term.value));
  return to.text() + of_regions.text();
}

} // namespace troupe
