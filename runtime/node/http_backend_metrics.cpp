// Metrics whose labels come with the map: brought up to date when they are
// read.
#include <troupe/runtime/node/http_backend.hpp>

#include <algorithm>

#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/problem_rows.hpp>
#include <troupe/runtime/http/to_json.hpp>
#include <troupe/runtime/node/backup_age.hpp>
#include <troupe/runtime/node/region_metrics.hpp>

namespace troupe {

std::string http_backend::metrics_text() {
  auto& to = node_.metrics;
  using http::node_state;
  std::map<node_state, double> nodes_by_state;
  std::set<node_id> running;
  for (auto& node : nodes()) {
    ++nodes_by_state[node.state];
    if (http::runs(node.state))
      running.insert(node.id);
  }
  for (auto state :
       {node_state::joining, node_state::up, node_state::draining,
        node_state::drained, node_state::restarting, node_state::suspected,
        node_state::stopped, node_state::down})
    to.level("troupe_nodes", "Nodes in the cluster by status.",
             {{"status", std::string{http::to_string(state)}}})
        .set(nodes_by_state[state]);
  auto now = node_.map.state();
  metrics::registry of_regions; // anew each time, as they may be deleted
  for (auto& region : regions()) {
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
  for (auto* region : node_.actors.plane().regions().all())
    if (!region->deleted)
      add_region_metrics(of_regions, *region);
  auto counts = [&](node_id id) { return running.contains(id); };
  auto members = node_.map.nodes();
  auto blocked = node_.map.blocked();
  for (auto& region : node_.map.regions()) {
    if (!region.settings.durable())
      continue;
    for (auto host : region.hosts)
      if (is_member(members, host))
        of_regions
            .level("troupe_durable_blocked",
                   "1 while replies are blocked waiting for this replica.",
                   {{"region", region.settings.name},
                    {"keeper", members.at(host).name}})
            .set(blocked.contains({region.settings.name, host}) ? 1 : 0);
    std::map<std::ptrdiff_t, double> copies{{0, 0}, {1, 0}, {2, 0}, {3, 0}};
    for (auto& a : region.partitions)
      ++copies[a.keepers ? std::min<std::ptrdiff_t>(
                   3, std::count_if(a.keepers->nodes.begin(),
                                    a.keepers->nodes.end(), std::cref(counts)))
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
      .set(now.backup_time_ms == 0
               ? -1
               : std::chrono::duration<double>{backup_age(now.backup_time_ms,
                                                          time_ms())}
                     .count());
  to.level("troupe_map_level",
           "Cluster feature version of this node's shard map.")
      .set(now.level);
  to.level("troupe_voters", "Voting members of the coordinator group.")
      .set(static_cast<double>(now.members.voters.size()));
  to.level("troupe_term", "Current Raft term of the coordinator group.")
      .set(static_cast<double>(now.leadership.term.value));
  return to.text() + of_regions.text();
}

void http_backend::activity(const proto::ActivityQuery& query,
                            std::chrono::milliseconds within,
                            std::function<void(http::activity_by_node)> done) {
  node_.others.ask_activity(
      query, within,
      [this, own = node_.activity.read(query),
       done = std::move(done)](inquiries::activities others) {
        http::activity_by_node all{{node_.self.copy().name, own}};
        for (auto& [id, activity] : others)
          if (auto name = node_.map.name_of(id); !name.empty())
            all.emplace(name, std::move(activity));
        done(std::move(all));
      });
}

} // namespace troupe
