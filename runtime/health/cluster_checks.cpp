#include <troupe/runtime/health/cluster_checks.hpp>

#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/region_check.hpp>

namespace troupe::health {

std::string quorum_hint(const names& unreachable, std::string_view directory) {
  return "start " + list_of(unreachable, "the voters that are down")
         + "; if they are running, the log says why they are unreachable; if "
           "their disks are permanently lost, recover from a surviving disk: "
           "stop its node, then troupectl raft recover "
         + std::string{directory};
}

static names voters(const std::vector<node_row>& nodes, bool are_running) {
  names out;
  for (auto& node : nodes)
    if (node.member == member_kind::voter && runs(node.state) == are_running)
      out.push_back(node.name);
  return out;
}

problems check_quorum(status_source& view) {
  auto now = view.health();
  if (!now.has_map)
    return {make<not_member>(now.full_reason(),
                             now.step.empty() ? "wait, or check the node's log"
                                              : now.step)};
  if (now.quorum)
    return {};
  if (now.ready) // its lease holds, and its partitions serve
    return {make<no_leader>()};
  auto status = view.status();
  auto age = seconds_of(now.age);
  return {make<no_quorum>(
      list_of(status.voters, "none"),
      now.never_heard ? "since this node started, " + age + " ago"
                      : "for " + age,
      status.degraded.empty() ? "this node cannot process messages"
                              : "only regions with keep_running work here",
      now.never_heard ? "from its disk" : "equally old",
      now.step.empty() ? quorum_hint(voters(view.nodes(), false)) : now.step)};
}

static void check_node(const node_row& node, problems& found) {
  if (node.state == node_state::down)
    add<node_down>(found, node.name);
  if (node.state == node_state::joining)
    add<node_joining>(found, node.name, for_people(node.address));
  if (node.state == node_state::suspected)
    add<node_suspected>(found, node.name);
  for (auto& x : node.failed_starts) {
    if (x.was_unreadable)
      add<starts_unreadable>(found, node.name, x.partitions, x.region,
                             x.failure);
    else
      add<starts_failed>(found, node.name, x.partitions, x.region, x.failure);
    quoting(found.back(), x.failure, x.region).remark = x.others_start;
  }
}

static void check_voters(const std::vector<node_row>& nodes, problems& found) {
  names awaited;
  for (auto& node : nodes)
    if (node.member != member_kind::voter && node.is_to_vote)
      awaited.push_back(node.name);
  if (!awaited.empty())
    add<too_few_voters>(found, any_of_names(awaited));
  auto running = voters(nodes, true), missing = voters(nodes, false);
  // After one more failure, at most half of them would run.
  if (!missing.empty() && running.size() <= missing.size() + 2)
    add<no_spare_voter>(found, list_of(running, "none"), list_of(missing));
}

static void check_machines(const std::vector<node_row>& nodes,
                           problems& found) {
  by_name<names> voters_on;
  std::size_t total = 0;
  for (auto& node : nodes)
    if (node.member == member_kind::voter) {
      ++total;
      if (auto machine = node.labels.find(machine_label);
          machine != node.labels.end() && !machine->second.empty())
        voters_on[machine->second].push_back(node.name);
    }
  for (auto& [machine, here] : voters_on)
    if (total > 1 && 2 * here.size() > total)
      add<quorum_on_one_machine>(found, for_people(machine), list_of(here));
}

static bool needs_check(const region_row& row) {
  return row.unassigned > 0 || row.pausing > 0 || row.unmet > 0
         || row.other_keys || row.has_crashes || row.settings.is_durable()
         || !row.settings.roles.empty();
}

problems check_cluster(status_source& view) {
  problems found;
  auto now = view.health();
  if (!now.has_map)
    return found;
  auto status = view.status();
  auto& self = status.node.name;
  auto nodes = view.nodes();
  for (auto& node : nodes)
    check_node(node, found);
  if (now.quorum) {
    check_voters(nodes, found);
    check_machines(nodes, found);
  }
  // A node that has left knows the regions as they were at that time.
  auto own = std::ranges::find(nodes, self, &node_row::name);
  bool has_left =
      !now.quorum && own != nodes.end() && own->state == node_state::left;
  std::set<std::string> reported_full{self}; // see `disk_space_low`
  for (auto& row : has_left ? std::vector<region_row>{} : view.regions())
    if (auto region =
            needs_check(row) ? view.region(row.region) : std::nullopt) {
      region_check check{std::move(*region), nodes, found};
      check.check_partitions();
      if (row.settings.is_durable())
        reported_full.merge(check.check_replicas());
    }
  for (auto& node : nodes)
    if (node.is_full && !reported_full.contains(node.name))
      add<peer_disk_full>(found, node.name);
  for (auto& row : status.degraded)
    add<region_degraded>(found, row.region, self);
  if (now.quorum && !now.unannounced.empty())
    add<region_unannounced>(found, self, list_of(now.unannounced));
  return found;
}

std::optional<problem> explain_unavailable(status_source& view,
                                           const std::string& region,
                                           partition_id partition,
                                           bool is_durable) {
  auto row = view.partition(region, partition);
  if (!row || row->stage != partition_stage::unassigned)
    return std::nullopt;
  if (row->awaits_restore)
    return make<restore_awaited>(region);
  if (row->quarantined || !row->suspended.empty())
    return explain_stopped(region, *row);
  auto nodes = view.nodes();
  auto is_down = [&](auto& name) {
    auto node = std::ranges::find(nodes, name, &node_row::name);
    return node == nodes.end() || node->state == node_state::down;
  };
  if (!row->replicas.empty() && std::ranges::all_of(row->replicas, is_down))
    return make<data_on_absent_node>(1, region, any_of_names(row->replicas),
                                     partition);
  if (is_durable && row->replicas.empty() && row->epoch)
    return make<data_on_former_member>(1, region, partition);
  return std::nullopt;
}

// Otherwise a region with one host needs only one replica.
void check_recovery(status_source& view, std::size_t expected_nodes,
                    problems& found) {
  if (view.nodes().size() >= expected_nodes) // also those that have left again
    return;
  for (auto& row : view.regions())
    if (auto region = row.settings.is_durable() && row.settings.copies_min > 1
                          ? view.region(row.region)
                          : std::nullopt;
        region && region->hosts.size() == 1)
      add<recovered_on_one_disk>(found, row.region);
}

} // namespace troupe::health
