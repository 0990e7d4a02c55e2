#include <troupe/runtime/health/region_check.hpp>

#include <troupe/cluster/map/wishes.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::health {

std::string any_of_names(const names& all) {
  std::string out;
  for (auto& name : all)
    out += (out.empty() ? "" : " or ") + name;
  return out;
}

problem explain_stopped(const std::string& region, const partition_row& row) {
  if (!row.suspended.empty())
    return make<partition_suspended>(row.partition, region, row.suspended);
  if (!row.blocked.empty() && !row.quarantined)
    return make<message_blocked>(row.partition, region, row.blocked);
  auto details = row.failure.empty() ? "" : ": " + row.failure;
  if (!row.state_on.empty())
    details += "; its state is stored on " + row.state_on;
  auto out = row.replicas.size() > 1 && row.was_unreadable
                 ? make<partition_unreadable>(row.partition, region, details,
                                              list_of(row.replicas))
                 : make<partition_quarantined>(row.partition, region, details);
  return quoting(out, row.failure, region);
}

region_check::region_check(region_view region,
                           const std::vector<node_row>& nodes, problems& found)
    : region_(std::move(region)), nodes_(nodes), found_(found) {
  for (auto& name : region_.hosts)
    if (!is_running(name))
      all_hosts_run_ = false;
    else if (find(name)->state != node_state::up)
      ineligible_.push_back(name + " is drained");
    else if (find(name)->weight == 0)
      ineligible_.push_back(name + " has the weight 0");
    else if (!has_roles(name))
      ineligible_.push_back(name + " lacks a role");
    else
      eligible_.push_back(name);
}

bool region_check::has_roles(const std::string& name) const {
  return std::ranges::all_of(region_.settings.roles, [&](auto& role) {
    return find(name) && std::ranges::count(find(name)->roles, role) > 0;
  });
}

static bool needs_owner(const partition_row& p) {
  return p.stage == partition_stage::unassigned && p.wants != wished_elsewhere
         && p.suspended.empty();
}

template <const condition& More>
void region_check::check_stopped(std::size_t named_max, auto is_stopped) {
  std::size_t count = 0;
  names rest;
  for (auto& p : region_.partitions)
    if (is_stopped(p) && ++count <= named_max)
      found_.push_back(explain_stopped(region_.region, p));
    else if (is_stopped(p))
      rest.push_back(identity_of(explain_stopped(region_.region, p)));
  report<More>(rest.size());
  if (!rest.empty())
    found_.back().stands_for = std::move(rest);
}

void region_check::check_partitions() {
  check_stopped<more_quarantined>(
      3, [](auto& p) { return needs_owner(p) && p.quarantined; });
  check_owners();
  check_stored_images();
  if (!region_.partitions.empty() && region_.partitions[0].awaits_restore)
    add<restore_awaited>(found_, region_.region);
  else
    check_stopped<more_suspended>(
        20, [](auto& p) { return !p.suspended.empty() || !p.blocked.empty(); });
  auto suits = [&](auto& host) { return has_roles(host); };
  if (!region_.hosts.empty() && std::ranges::none_of(region_.hosts, suits))
    add<roles_missing>(found_, region_.region, list_of(region_.settings.roles));
  check_affinity();
  if (!region_.other_keys.empty())
    add<keys_differ>(found_, list_of(region_.other_keys), region_.region);
  check_restarts();
}

// A backup takes a stopped partition from any of its replicas.
void region_check::check_stored_images() {
  for (auto& p : region_.partitions) {
    bool is_absent = std::ranges::none_of(
        p.replicas, [&](auto& x) { return is_running(x); });
    if (p.stage == partition_stage::unassigned && !p.replicas.empty()
        && (is_absent || (p.quarantined && p.was_unreadable)))
      return void(add<backup_impossible>(
          found_, "no current replica of partition "
                      + std::to_string(p.partition) + " of region "
                      + region_.region
                      + (is_absent ? " is up" : " can be read")));
  }
}

void region_check::check_owners() {
  // Starts are limited in number, but a few that hang delay no others.
  bool are_queued =
      std::ranges::count(region_.partitions, partition_stage::starting,
                         &partition_row::stage)
      >= 64;
  numbers unassigned, without_replica;
  by_name<numbers> waiting; // by the nodes that have their data
  for (auto& p : region_.partitions) {
    if (!needs_owner(p) || p.quarantined || (p.parked && !p.unmet.empty())
        || (is_settling(p) && !p.epoch && !eligible_.empty()))
      continue;
    auto absent = p.replicas;
    auto up = std::erase_if(absent, [&](auto& x) { return is_running(x); });
    if (up > 0 && (eligible_.empty() || absent.empty() || are_queued))
      unassigned.push_back(p.partition);
    else if (!absent.empty()) // its last owner may be none of them
      waiting[any_of_names(absent)].push_back(p.partition);
    else if (find(p.state_on) && !is_running(p.state_on))
      waiting[p.state_on].push_back(p.partition);
    else if (p.epoch && (p.failure.empty() || !p.state_on.empty())
             && region_.settings.is_durable())
      without_replica.push_back(p.partition);
    else
      unassigned.push_back(p.partition);
  }
  if (!without_replica.empty())
    report<data_on_former_member>(without_replica.size(), without_replica[0]);
  for (auto& [node, partitions] : waiting)
    report<data_on_absent_node>(partitions.size(), node, partitions[0]);
  if (!unassigned.empty())
    explain_unassigned(unassigned, are_queued);
}

void region_check::explain_unassigned(const numbers& partitions,
                                      bool are_queued) {
  auto count = partitions.size();
  if (region_.hosts.empty())
    add<region_unhosted>(found_, region_.region);
  else if (eligible_.empty() && !ineligible_.empty())
    report<hosts_ineligible>(count, list_of(ineligible_));
  else if (eligible_.empty())
    report<hosts_down>(count, any_of_names(region_.hosts));
  else if (are_queued)
    report<starts_queued>(count);
  else if (region_.settings.is_durable()
           && region_.partitions[partitions[0]].epoch)
    report<no_complete_replica>(count, partitions[0]);
  else
    report<no_owner>(count);
}

void region_check::check_affinity() {
  std::map<std::pair<bool, std::string>, numbers> groups;
  for (auto& p : region_.partitions)
    if (!p.unmet.empty() && !p.quarantined && p.wants != wished_elsewhere)
      groups[{p.parked, p.unmet}].push_back(p.partition);
  auto& spill = region_.settings.spill;
  for (auto& [key, partitions] : groups) {
    auto& p = region_.partitions[partitions[0]];
    auto match = p.wants.empty() ? "that is not reserved" : "with " + p.wants;
    if (!p.parked)
      report<affinity_unmet>(partitions.size(), p.unmet, match);
    else if (spill == "never")
      report<parked_without_spill>(partitions.size(), p.unmet, match);
    else
      report<parked_until_spill>(partitions.size(), p.unmet, match, spill);
  }
}

void region_check::check_restarts() {
  by_name<std::size_t> by_owner;
  for (auto& p : region_.partitions)
    if (p.awaits_restart() && !is_running(p.owner))
      ++by_owner[p.owner];
  auto* outcome = region_.settings.is_durable()
                      ? "other in-sync replicas, if any, take over"
                      : "they start empty";
  for (auto& [node, count] : by_owner)
    report<owner_restarting>(count, node, outcome);
}

} // namespace troupe::health
