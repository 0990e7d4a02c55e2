#include <troupe/runtime/http/problems.hpp>

#include <troupe/cluster/feed/types.hpp>
#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/wishes.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/problem_rows.hpp>
#include <troupe/runtime/http/problems_of_disks.hpp>
#include <troupe/runtime/node/quorum_hint.hpp>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace troupe::http {

namespace {

std::string any_of_names(const std::vector<std::string>& names) {
  std::string out;
  for (auto& name : names)
    out += (out.empty() ? "" : " or ") + name;
  return out;
}

void add_quorum(std::vector<problem>& to, const health& now,
                const node_status& status, const std::vector<node_row>& nodes) {
  std::vector<std::string> silent;
  for (auto& node : nodes)
    if (node.member == member_kind::voter && !runs(node.state))
      silent.push_back(node.name);
  if (now.quorum)
    return;
  if (now.ready) // its lease holds, and its partitions serve
    return to.push_back(
        {false, "no leader is known right now", "wait for the election"});
  std::string stands = status.degraded.empty()
                           ? "this node cannot process messages"
                           : "only regions with keep_running work here";
  auto since = now.never_heard ? "since this node started, "
                                     + seconds_of(now.age) + " ago: " + stands
                                     + ", and the state shown is from its disk"
                               : "for " + seconds_of(now.age) + ": " + stands
                                     + ", and the state shown is equally old";
  to.push_back({true,
                "no majority of the voters (" + list_of(status.voters, "none")
                    + ") has been reachable " + since,
                now.step.empty() ? quorum_hint(silent) : now.step});
}

// Voters that may still go, if some have, or have yet to come.
void add_reserve(std::vector<problem>& to, const std::vector<node_row>& nodes) {
  std::vector<std::string> up;
  std::vector<std::string> gone;
  std::vector<std::string> awaited;
  for (auto& node : nodes)
    if (node.member == member_kind::voter)
      (runs(node.state) ? up : gone).push_back(node.name);
    else if (node.is_to_vote)
      awaited.push_back(node.name);
  if (!awaited.empty())
    to.push_back({false,
                  "there are too few voters until " + any_of_names(awaited)
                      + " has caught up and become a voter",
                  "wait, and do not remove any node until then"});
  // Without one more of them half of all, or less, would be left.
  if (!gone.empty() && up.size() <= gone.size() + 2)
    to.push_back({false,
                  "the only running voters are " + list_of(up, "none")
                      + ": one more failure loses the quorum",
                  "start again: " + list_of(gone)});
}

void add_nodes(std::vector<problem>& to, const std::vector<node_row>& nodes) {
  for (auto& node : nodes) {
    if (node.state == node_state::down)
      to.push_back({false, node.name + " is down",
                    "start it again; if it is running, check that it can reach "
                    "the leader; if it is permanently lost: troupectl forget "
                        + node.name});
    if (node.state == node_state::joining)
      to.push_back(
          {false, node.name + " was admitted, and is not up yet",
           "wait; if this persists, check that the other nodes can reach it at "
               + for_people(node.address)});
    if (node.state == node_state::suspected)
      to.push_back({false, node.name + " is not responding",
                    "check its process, machine and network"});
    for (auto& one : node.failed_starts)
      to.push_back(
          {false,
           node.name + " has failed to start " + std::to_string(one.partitions)
               + " partitions of region " + one.region + ": " + one.failure,
           one.failure.starts_with(assignment::unreadable_prefix)
               ? "check its disk; other nodes now run these partitions"
               : "if it runs a new version, stop the rollout; other nodes now "
                 "run these partitions",
           one.others_start, one.failure, one.region});
  }
}

void add_quarantined(std::vector<problem>& to, const std::string& region,
                     const std::vector<const partition_row*>& all) {
  constexpr std::size_t named_max = 3;
  for (std::size_t i = 0; i < std::min(all.size(), named_max); ++i)
    to.push_back(problem_of(region, *all[i]));
  if (all.size() > named_max)
    to.push_back(
        {true,
         std::to_string(all.size() - named_max) + " more partitions of region "
             + region + " failed to start too often",
         "fix the cause, then start them all: troupectl retry " + region});
}

void add_contained(std::vector<problem>& to, const region_view& region) {
  if (!region.partitions.empty()
      && region.partitions.front().suspension == assignment::restore_reason)
    return to.push_back(
        {true, "region " + region.region + " awaits the restore of a backup",
         "unless a restore is running: troupectl backup restore DIR"});
  constexpr std::size_t named_max = 20;
  std::size_t count = 0;
  for (auto& p : region.partitions)
    if ((!p.suspension.empty() || !p.blocked.empty()) && ++count <= named_max)
      to.push_back(problem_of(region.region, p));
  if (count > named_max)
    to.push_back({true,
                  std::to_string(count - named_max)
                      + " more partitions of region " + region.region
                      + " are suspended or block a message",
                  "list them: troupectl partitions " + region.region});
}

void add_partitions(std::vector<problem>& to, const region_view& region,
                    const std::vector<node_row>& nodes) {
  idle_hosts idle{region, nodes};
  // Only so many start at a time. A few that do may hang, and hold up nothing.
  constexpr std::ptrdiff_t many = 64;
  bool others_start =
      std::ranges::count(region.partitions, partition_stage::starting,
                         &partition_row::stage)
      >= many;
  std::vector<const partition_row*> quarantined;
  std::vector<partition_id> free;
  std::vector<partition_id> orphans; // durable ones without any keeper
  std::map<std::string, std::vector<partition_id>> waits; // for a node's disk
  for (auto& p : region.partitions) {
    if (p.stage != partition_stage::unassigned || p.wants == wished_elsewhere
        || !p.suspension.empty())
      continue;
    auto away = p.keepers;
    auto up = std::erase_if(away, [&](auto& x) { return runs(nodes, x); });
    if (p.quarantined)
      quarantined.push_back(&p);
    else if (p.parked && !p.unmet.empty())
      continue; // see add_unmet
    else if (up > 0 && (idle.others.empty() || away.empty() || others_start))
      free.push_back(p.partition);
    else if (!away.empty()) // its last owner may be none of them
      waits[any_of_names(away)].push_back(p.partition);
    else if (find(nodes, p.state_on) != nullptr && !runs(nodes, p.state_on))
      waits[p.state_on].push_back(p.partition);
    else if (p.epoch && (p.failure.empty() || !p.state_on.empty())
             && region.settings.durability != "none")
      orphans.push_back(p.partition);
    else
      free.push_back(p.partition);
  }
  add_quarantined(to, region.region, quarantined);
  auto or_lose = [&](partition_id first) {
    return "; only if that disk is permanently lost, resume each partition "
           "from an older replica: troupectl move "
           + region.region + " " + std::to_string(first)
           + " --to NODE --accept-loss; if there is no replica, use --empty";
  };
  if (!orphans.empty())
    to.push_back(
        {true,
         std::to_string(orphans.size()) + " partitions of region "
             + region.region
             + " wait for the disk of a node that is no longer a member",
         "if the cluster was just recovered, repeat the recovery and pass that "
         "node's directory to --with"
             + or_lose(orphans.front())});
  for (auto& [node, partitions] : waits)
    to.push_back({true,
                  std::to_string(partitions.size()) + " partitions of region "
                      + region.region + " wait for the data that " + node
                      + " has on its disk",
                  "start " + node + or_lose(partitions.front())});
  if (!free.empty() && region.hosts.empty())
    to.push_back({false,
                  "region " + region.region + " is not hosted by any node",
                  "start a node that hosts it; or, to delete all its data: "
                  "troupectl delete-region "
                      + region.region});
  else if (!free.empty() && idle.others.empty() && !idle.text.empty())
    to.push_back({true,
                  std::to_string(free.size()) + " partitions of region "
                      + region.region + " have no owner: " + idle.text,
                  "start or undrain a node that may take them"});
  else if (!free.empty() && idle.others.empty())
    to.push_back({true,
                  std::to_string(free.size()) + " partitions of region "
                      + region.region
                      + " have no owner: no running node hosts the region",
                  "start " + any_of_names(region.hosts)});
  else if (!free.empty() && others_start)
    to.push_back({true,
                  std::to_string(free.size()) + " partitions of region "
                      + region.region + " have no owner yet",
                  "wait: other partitions are starting; if this persists: "
                  "troupectl events --region "
                      + region.region});
  else if (!free.empty())
    to.push_back(
        {true,
         std::to_string(free.size()) + " partitions of region " + region.region
             + " have no owner",
         "see why: troupectl events --region " + region.region
             + (region.settings.durability == "none"
                        || !region.partitions[free.front()].epoch
                    ? ""
                    : "; if a replica's node was started without its events, "
                      "or from an older backup, restore its newest disk"
                          + or_lose(free.front()))});
}

// Those that run go on where they are.
void add_roles(std::vector<problem>& to, const region_view& region,
               const std::vector<node_row>& nodes) {
  auto& roles = region.settings.roles;
  auto has_them = [&](const std::string& host) {
    auto* node = find(nodes, host);
    return node != nullptr && has_roles(*node, region);
  };
  if (!roles.empty() && !region.hosts.empty()
      && std::ranges::none_of(region.hosts, has_them))
    to.push_back({false,
                  "no host of region " + region.region + " has its roles ("
                      + list_of(roles) + "): no partition can start",
                  "start a host with these roles, or: troupectl region "
                      + region.region + " --roles ''"});
}

// Partitions that are on no node that suits them.
void add_unmet(std::vector<problem>& to, const region_view& region) {
  std::map<std::pair<bool, std::string>, std::vector<partition_id>> all;
  for (auto& p : region.partitions)
    if (!p.unmet.empty() && !p.quarantined && p.wants != wished_elsewhere)
      all[{p.parked, p.unmet}].push_back(p.partition);
  auto& spill = region.settings.spill;
  for (auto& [how, partitions] : all) {
    auto& [parked, why] = how;
    auto wants = region.partitions[partitions.front()].wants;
    auto start = "start a node "
                 + (wants.empty() ? "that is not reserved" : "with " + wants);
    to.push_back(
        {parked,
         std::to_string(partitions.size()) + " partitions of region "
             + region.region
             + (parked ? " are parked: "
                       : " run outside their placement constraints: ")
             + why,
         !parked ? start + "; they move there automatically"
         : spill == "never"
             ? start + ", or let any node take them: troupectl region "
                   + region.region + " --spill 0s"
             : start + "; " + spill
                   + " after they were parked, any node may take them"});
  }
}

void add_returns(std::vector<problem>& to, const region_view& region,
                 const std::vector<node_row>& nodes) {
  std::map<std::string, std::size_t> saved; // partitions, by their owner
  for (auto& p : region.partitions)
    if (awaits_restart(p) && !runs(nodes, p.owner))
      ++saved[p.owner];
  std::string then = region.settings.durability == "none"
                         ? "they start empty"
                         : "other in-sync replicas, if any, take over";
  for (auto& [node, partitions] : saved)
    to.push_back({true,
                  std::to_string(partitions) + " partitions of region "
                      + region.region + " wait for the return of " + node,
                  "start it; if it is permanently lost, " + then
                      + " after: troupectl forget " + node});
}

// Each partition works on the keys that its own node names.
void add_keys(std::vector<problem>& to, const region_view& region) {
  if (!region.other_keys.empty())
    to.push_back(
        {false,
         "on " + list_of(region.other_keys) + " the named keys of region "
             + region.region
             + " differ from those on other nodes: some may be left out",
         "check that the program there names all keys and is up to date"});
}

} // namespace

problem problem_of(const hanging_row& one, const std::string& node) {
  auto which = "partition " + std::to_string(one.partition) + " of region "
               + one.region + " on " + node;
  if (one.is_constructor)
    return {true,
            "a constructor of " + which + " has been running for "
                + seconds_of(one.lasted)
                + ": no other partition can start there",
            "wait in on_start, not in a constructor"};
  return {true,
          which + " has been processing one message for "
              + seconds_of(one.lasted) + ": its other messages are waiting",
          "look for a call in its handler that blocks"};
}

std::vector<problem> problems_of(const feed_trouble& feed) {
  std::vector<problem> out;
  auto stream = "stream '" + feed.stream + "' for region '"
                + for_people(feed.region) + "' ";
  if (!feed.why.empty())
    out.push_back({true, stream + "cannot be read: " + for_people(feed.why),
                   "reading is retried every few seconds"});
  auto arguments = for_people(feed.region) + ' ' + feed.stream;
  if (feed.paused)
    out.push_back({false, stream + "is paused",
                   "resume it: troupectl feed resume " + arguments, true});
  if (feed.held == 0)
    return out;
  bool is_batch = feed.held > 1 && !feed.silent && feed.last > feed.number;
  auto number = std::to_string(feed.number);
  out.push_back(
      {true,
       stream + "is blocked in " + std::to_string(feed.held)
           + " partitions, first by message " + number + ": "
           + for_people(feed.failure),
       std::string{feed.silent ? feed::if_silent
                   : is_batch  ? "fix the failure, or skip all failing messages"
                               : "fix the failure, or skip the message"}
           + ": troupectl feed skip " + arguments + ' ' + number
           + (is_batch ? '-' + std::to_string(feed.last) : ""),
       false, for_people(feed.failure), feed.region});
  return out;
}

void sort(std::vector<problem>& all) {
  std::stable_sort(all.begin(), all.end(), [](auto& a, auto& b) {
    return std::pair{!a.urgent, a.remark} < std::pair{!b.urgent, b.remark};
  });
}

std::vector<problem> gravest_of(std::vector<problem> all, std::size_t count,
                                const std::string& node) {
  sort(all);
  if (all.size() > count + 1) {
    all[count].what =
        node + " names " + std::to_string(all.size() - count) + " more";
    all[count].step = "ask it: troupectl --addr ADDRESS health";
    all.resize(count + 1);
  }
  return all;
}

problem silence_of(const std::vector<std::string>& nodes) {
  return {false,
          "no health report has arrived from " + list_of(nodes)
              + ": they are slow, or run an earlier release",
          "ask each: troupectl --addr ADDRESS health", true};
}

problem problem_of(const std::string& region, const partition_row& stuck) {
  auto number = std::to_string(stuck.partition);
  auto name = "partition " + number + " of region " + region;
  auto resume = "troupectl resume " + region + " " + number;
  if (!stuck.suspension.empty())
    return {true, name + " is suspended: " + stuck.suspension,
            "when it may run again: " + resume};
  if (!stuck.blocked.empty() && !stuck.quarantined)
    return {false,
            name + " blocks a message that has crashed two processes: "
                + stuck.blocked,
            "that node's log names the key; outside feeds, all messages of "
            "that type and key fail; fix the code, then: "
                + resume};
  auto step = "fix the cause, then: troupectl move " + region + " " + number
              + " --to NODE";
  if (stuck.keepers.size() > 1
      && stuck.failure.starts_with(assignment::unreadable_prefix))
    step = "if one of its in-sync replicas (" + list_of(stuck.keepers)
           + ") is down, start that node; otherwise " + step;
  return {true,
          name + " failed to start too often"
              + (stuck.failure.empty() ? "" : ": " + stuck.failure)
              + (stuck.state_on.empty()
                     ? ""
                     : "; its state is stored on " + stuck.state_on),
          step,
          false,
          stuck.failure,
          region};
}

std::vector<problem> problems_of(api_backend& of) {
  std::vector<problem> out;
  auto now = of.health();
  auto status = of.status();
  if (!now.has_map) {
    out = std::move(now.own);
    out.insert(out.begin(),
               {true, now.reason,
                now.step.empty() ? "wait, or check the node's log" : now.step});
    return out;
  }
  auto nodes = of.nodes();
  add_quorum(out, now, status, nodes);
  add_nodes(out, nodes);
  if (now.quorum)
    add_reserve(out, nodes);
  // What it knows of regions is of the time when it went.
  auto* self = find(nodes, status.name);
  bool has_left =
      !now.quorum && self != nullptr && self->state == node_state::left;
  std::set<std::string> told{status.name}; // of its own disk each says more
  for (auto& row : has_left ? std::vector<region_row>{} : of.regions()) {
    bool durable = row.settings.durability != "none";
    if (row.unassigned == 0 && row.pausing == 0 && row.unmet == 0 && !durable
        && !row.other_keys && !row.has_crashes && row.settings.roles.empty())
      continue;
    if (auto region = of.region(row.region)) {
      add_partitions(out, *region, nodes);
      add_contained(out, *region);
      add_roles(out, *region, nodes);
      add_unmet(out, *region);
      add_keys(out, *region);
      add_returns(out, *region, nodes);
      if (durable)
        told.merge(
            add_problems_of_disks(out, *region, nodes, status.map_level));
    }
  }
  for (auto& node : nodes)
    if (node.is_full && !told.contains(node.name))
      out.push_back(full_disk_of(node.name));
  for (auto& row : status.degraded)
    out.push_back({true,
                   "region " + row.region + " runs on " + status.name
                       + " without a lease: other nodes may run it too",
                   "let the node reach a majority of the voters"});
  if (now.quorum && !now.unannounced.empty())
    out.push_back({false,
                   "the map does not have these regions of " + status.name
                       + " yet: " + list_of(now.unannounced),
                   "wait; if this persists, check the node's log"});
  if (now.little_room)
    out.push_back(
        {true,
         "free space is low on the disk of " + status.name
             + ": the node exits if it cannot write its log, and its "
               "partitions may fail to save their state at shutdown",
         "free disk space there: troupectl settings shows the directory"});
  out.insert(out.end(), now.own.begin(), now.own.end());
  sort(out);
  return out;
}

} // namespace troupe::http
