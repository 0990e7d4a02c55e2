#include <troupe/cluster/map/replicas_min.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/region_check.hpp>

namespace troupe::health {

constexpr std::size_t replicas_wanted = region_settings::copies;

std::set<std::string> region_check::check_replicas() {
  auto minimum =
      replicas_min(region_.settings.copies_min, region_.hosts.size());
  check_replica_counts(minimum);
  check_zones();
  auto full = check_full_disks(minimum);
  check_commits(minimum);
  return full;
}

void region_check::check_replica_counts(std::size_t minimum) {
  std::size_t stuck = 0, settling = 0, unwritten = 0, catching_up = 0,
              incomplete = 0;
  std::set<std::string> learners;
  for (auto& p : region_.partitions) {
    auto count = p.replicas.size();
    bool is_unassigned = p.stage == partition_stage::unassigned;
    settling += is_unassigned && is_settling(p) && !p.epoch;
    if (is_unassigned || count - p.replicas_left.size() >= replicas_wanted)
      continue;
    bool has_candidate = std::ranges::any_of(eligible_, [&](auto& name) {
      return std::ranges::count(p.replicas, name) == 0;
    });
    if (count > 0 && count < minimum && p.learner.empty()
        && (!ineligible_.empty() || !has_candidate))
      ++stuck;
    else if (is_settling(p) && has_candidate)
      ++settling;
    else if (count == 0)
      unwritten += p.stage == partition_stage::starting;
    else if (count < minimum)
      ++catching_up;
    else if (has_candidate) {
      ++incomplete;
      learners.insert(p.learner);
    }
  }
  if (ineligible_.empty())
    report<replica_hosts_down>(stuck, minimum);
  else
    report<replica_hosts_ineligible>(stuck, minimum, list_of(ineligible_));
  report<no_replica_yet>(unwritten);
  report<replicas_catching_up>(catching_up, minimum);
  learners.erase("");
  report<replica_missing>(incomplete,
                          (learners.empty() ? "" : ", on ")
                              + list_of({learners.begin(), learners.end()}));
  if (settling > 0)
    add<region_growing>(found_, region_.region, settling);
}

// Affinities and reservations take precedence over zones.
void region_check::check_zones() {
  by_name<std::string> zone_of;
  std::set<std::string> zones;
  for (auto& node : nodes_) {
    if (node.state == node_state::left)
      continue;
    zone_of[node.name] = zone_in(node.labels);
    if (!node.reserved && std::ranges::count(eligible_, node.name) > 0)
      zones.insert(zone_of[node.name]);
  }
  auto is_in_one_zone = [&](const partition_row& p) {
    return p.stage == partition_stage::running && p.wants.empty()
           && p.replicas_left.empty() && p.replicas.size() >= replicas_wanted
           && std::ranges::all_of(p.replicas, [&](auto& name) {
                return zone_of[name] == zone_of[p.replicas[0]];
              });
  };
  if (zones.size() > 1)
    report<replicas_in_one_zone>(
        std::ranges::count_if(region_.partitions, is_in_one_zone));
}

// An owner continues without full replicas while the minimum remains.
std::set<std::string> region_check::check_full_disks(std::size_t minimum) {
  if (std::ranges::none_of(nodes_, &node_row::is_full))
    return {};
  auto is_full = [&](auto& name) { return find(name) && find(name)->is_full; };
  by_name<std::size_t> refusing; // partitions, by the full node
  bool drain_helps = true;
  for (auto& p : region_.partitions) {
    bool needs_full = needs_full_replica(p.replicas, is_full, minimum);
    drain_helps = drain_helps && !(needs_full && minimum > 1);
    if (is_full(p.owner))
      ++refusing[p.owner];
    else if (!p.owner.empty() && needs_full)
      for (auto& name : p.replicas)
        if (is_full(name))
          ++refusing[name];
  }
  std::set<std::string> reported;
  for (auto& [name, count] : refusing) {
    reported.insert(name);
    report<events_refused>(
        count, name,
        drain_helps ? "or: troupectl drain " + name
                          + "; if no other node has free space, add a node"
                    : "or start another host; or require fewer replicas: "
                      "troupectl region "
                          + region_.region + " --copies-min "
                          + std::to_string(minimum - 1));
  }
  return reported;
}

// Commits wait for an absent replica rather than go below the minimum.
void region_check::check_commits(std::size_t minimum) {
  auto is_absent = [&](auto& name) { return !is_running(name); };
  auto is_drained = [&](auto& name) {
    return find(name) && find(name)->state == node_state::drained;
  };
  by_name<std::size_t> blocked, dependent; // partitions, by node
  for (auto& p : region_.partitions) {
    if (p.awaits_restart() || p.stage == partition_stage::unassigned)
      continue;
    auto running =
        p.replicas.size() - std::ranges::count_if(p.replicas, is_absent);
    auto staying = running - std::ranges::count_if(p.replicas, is_drained);
    for (auto& name : p.replicas) {
      blocked[name] += running < minimum && is_absent(name);
      dependent[name] += staying < minimum && is_drained(name);
    }
  }
  // A single replica is suggested only if the other hosts can take none.
  std::string alternative;
  if (minimum >= (ineligible_.empty() ? 3u : 2u))
    alternative = (ineligible_.empty() ? "" : " (" + list_of(ineligible_) + ")")
                  + "; or require fewer replicas: troupectl region "
                  + region_.region + " --copies-min "
                  + std::to_string(region_.settings.copies_min - 1);
  for (auto& [node, count] : dependent)
    report<drained_node_needed>(count, node, alternative);
  for (auto& [node, count] : blocked)
    report<commits_blocked>(count, node, alternative);
}

} // namespace troupe::health
