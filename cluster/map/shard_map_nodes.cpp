// Commands about nodes: who is a member, who runs, who wants to leave.
#include <algorithm>
#include <set>

#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

namespace {

template <class Command>
void describe(const Command& from, node_record& to) {
  to.roles.assign(from.roles().begin(), from.roles().end());
  std::sort(to.roles.begin(), to.roles.end());
  to.labels = from_proto(from.labels());
  to.weight = from.weight();
}

std::string in_quotes(const std::string& name) {
  return "'" + name + "'";
}

} // namespace

void shard_map::set_liveness(apply_context& ctx, node_record& node,
                             liveness next) {
  node.liveness = next;
  node.stopped = false;
  node.since_us = ctx.time_us;
  ctx.out.nodes = true;
}

// Its id is free from now on; a later bearer counts its starts on.
void shard_map::retire(apply_context& ctx, node_id id) {
  forget_copies(ctx, id);
  retired_[id] = nodes_.at(id).incarnation;
  for (auto& [number, region] : regions_)
    std::erase(region.hosts, id);
  nodes_.erase(id);
  ctx.out.nodes = true;
}

// The replicas of partitions that have no replica on any member.
static std::set<node_id> last_replicas(const shard_map& map) {
  auto is_member = [&](node_id id) {
    auto* node = map.node(id);
    return node && node->is_member();
  };
  std::set<node_id> out;
  for (auto& [number, region] : map.regions())
    for (auto& a : region.partitions)
      if (a.replicas && std::ranges::none_of(a.replicas->nodes, is_member))
        out.insert(a.replicas->nodes.begin(), a.replicas->nodes.end());
  return out;
}

// Whoever left is no member of the group any more.
void shard_map::forget_left(apply_context& ctx) {
  auto left = [](auto& kv) { return kv.second.liveness == liveness::left; };
  if (std::count_if(nodes_.begin(), nodes_.end(), left) <= left_nodes_max)
    return;
  auto needed = last_replicas(*this);
  auto oldest = nodes_.end();
  for (auto i = nodes_.begin(); i != nodes_.end(); ++i)
    if (left(*i) && !needed.contains(i->first)
        && (oldest == nodes_.end()
            || i->second.since_us < oldest->second.since_us))
      oldest = i;
  if (oldest != nodes_.end())
    retire(ctx, oldest->first);
}

command_result shard_map::on(apply_context& ctx, const proto::AdmitNode& cmd) {
  for (auto& [id, node] : nodes_)
    if (node.uuid == cmd.uuid()) {
      if (node.liveness == liveness::removed)
        return refuse(errc::foreign_node,
                      "this data directory belonged to a node that was "
                      "replaced",
                      "start with an empty data directory, and keep this one "
                      "until troupectl health is good");
      return {{}, id, incarnation{node.incarnation.value + 1}};
    }
  // Who left without a disk never comes back as itself.
  for (auto i = nodes_.begin(); i != nodes_.end();) {
    auto& [id, old] = *i++;
    if (old.liveness == liveness::left && old.lacks_disk())
      retire(ctx, id);
  }
  for (auto& [id, old] : nodes_) {
    if (old.name != cmd.name() || old.liveness == liveness::removed)
      continue;
    if (old.liveness == liveness::up || old.liveness == liveness::joining)
      return refuse(errc::conflict,
                    "the name " + in_quotes(cmd.name()) + " belongs to node "
                        + std::to_string(id.value) + " at " + old.address,
                    "choose another --name, or start with that node's data "
                    "directory; if it has just ended, try again in a moment");
    set_liveness(ctx, old, liveness::removed);
    old.intent = intent::none;
    unassign_all(ctx, id, false);
    forget_copies(ctx, id);
    ctx.out.lost.push_back(id);
  }
  auto id = node_id{1};
  while (nodes_.count(id))
    ++id.value;
  node_record node;
  node.id = id;
  node.uuid = cmd.uuid();
  node.name = cmd.name();
  node.address = cmd.address();
  describe(cmd, node);
  if (auto i = retired_.find(id); i != retired_.end()) {
    node.incarnation = i->second;
    retired_.erase(i);
  }
  auto next = incarnation{node.incarnation.value + 1};
  set_liveness(ctx, node, liveness::joining);
  emit(ctx, proto::EVENT_KIND_NODE_JOINED, node).set_cause("asked to join");
  nodes_.emplace(id, std::move(node));
  return {{}, id, next};
}

command_result shard_map::on(apply_context& ctx, const proto::NodeUp& cmd) {
  auto i = nodes_.find(node_id{cmd.node()});
  if (i == nodes_.end() || i->second.liveness == liveness::removed)
    return refuse(errc::unknown_node,
                  "node " + std::to_string(cmd.node())
                      + " is not a member of this cluster",
                  "start with an empty data directory to join as a new node, "
                  "and keep this one until troupectl health is good");
  auto& node = i->second;
  // A supervisor may restart the process.
  if (node.decommissioned && !node.is_member() && !has_last_copy(node.id))
    return refuse(errc::unknown_node,
                  in_quotes(node.name) + " was removed from its cluster",
                  "stop its service, or start it with an empty data directory "
                  "to join as a new node");
  auto started = incarnation{cmd.incarnation()};
  if (started < node.incarnation
      || (started == node.incarnation && node.boot_id != 0
          && node.boot_id != cmd.boot_id()))
    return refuse(
        errc::foreign_node,
        "a later start of node " + in_quotes(node.name)
            + " is known: another process runs as it, or this data "
              "directory is an old copy",
        "stop one of the two; if no other process is running, restore the "
        "newest copy of the directory, or start with an empty one");
  bool fresh = started > node.incarnation;
  bool was_up = node.liveness == liveness::up;
  node.incarnation = started;
  node.boot_id = cmd.boot_id();
  node.address = cmd.address();
  node.http_address = cmd.http_address();
  node.version = cmd.version();
  describe(cmd, node);
  node.lease = time_of(cmd.lease_ms());
  node.margin = time_of(cmd.margin_ms());
  node.keeps_disk = cmd.keeps_disk();
  node.reserved = cmd.reserved();
  if (level_ >= map_level_releases)
    node.release = cmd.release();
  auto gap = was_up ? 0 : since(ctx, node.since_us);
  bool returns = node.intent == intent::restart;
  if (fresh || !was_up)
    set_liveness(ctx, node, liveness::up);
  if (fresh) {
    node.intent = node.decommissioned ? intent::drain : intent::none;
    unassign_all(ctx, node.id, true);
    ctx.out.lost.push_back(node.id);
    if (level_ >= map_level_defaults && node.keeps_disk)
      seek_saved_states(ctx);
  }
  ctx.out.nodes = true;
  if (fresh || !was_up) {
    auto& event = emit(ctx, proto::EVENT_KIND_NODE_UP, node);
    event.set_cause(!fresh ? "heard again" : returns ? "restart" : "start");
    event.set_duration_us(gap);
    event.set_text("incarnation " + std::to_string(started.value));
  }
  return {{}, node.id, {}};
}

// A member that is down counts, because it may return with the same program.
std::uint32_t shard_map::lowest_release() const {
  std::optional<std::uint32_t> lowest;
  for (auto& [id, node] : nodes_)
    if (node.is_member() && node.incarnation)
      lowest = std::min(lowest.value_or(node.release), node.release);
  return lowest.value_or(0);
}

// Its lease is over, so nobody owns what it owned. What stopped for a restart
// that was announced waits until the restart is given up: the second time. A
// node that was admitted and never came up is down too, so that its name is
// free for the next one.
command_result shard_map::on(apply_context& ctx, const proto::NodeDown& cmd) {
  auto i = nodes_.find(node_id{cmd.node()});
  if (i == nodes_.end() || i->second.incarnation.value != cmd.incarnation())
    return {};
  auto& node = i->second;
  bool restarting = node.intent == intent::restart;
  if (node.liveness != liveness::up && node.liveness != liveness::joining
      && !restarting)
    return {};
  bool given_up = restarting && node.liveness != liveness::up;
  auto& event = emit(ctx, proto::EVENT_KIND_NODE_DOWN, node);
  event.set_cause(cmd.cause());
  event.set_duration_us(since(ctx, node.since_us));
  set_liveness(ctx, node, liveness::down);
  node.stopped = node.intent == intent::drain
                 && cause_of(cmd.cause()) == cause_kind::stopped;
  if (given_up)
    node.intent = intent::none;
  ctx.out.lost.push_back(node.id);
  unassign_all(ctx, node.id, restarting && !given_up);
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::NodeLeft& cmd) {
  auto i = nodes_.find(node_id{cmd.node()});
  if (i == nodes_.end() || i->second.incarnation.value != cmd.incarnation())
    return {};
  auto& node = i->second;
  if (!node.is_member())
    return {};
  bool restarts = node.intent == intent::restart;
  auto& event = emit(ctx, proto::EVENT_KIND_NODE_LEFT, node);
  bool known = !cmd.cause().empty();
  event.set_cause(known ? cmd.cause() : restarts ? "restart" : "leave");
  event.set_duration_us(since(ctx, node.since_us));
  set_liveness(ctx, node, liveness::left);
  ctx.out.lost.push_back(node.id);
  unassign_all(ctx, node.id, restarts);
  forget_left(ctx);
  return {};
}

// The node has a partition that no other may take, however long it waits.
failure shard_map::stranded_by(const node_record& node) const {
  for (auto& [id, region] : regions_) {
    if (region.settings.spill != never_spills)
      continue;
    auto& rows = region.partitions;
    for (partition_id p = 0; p < rows.size(); ++p)
      if (rows[p].owner == node.id && !has_successor(node.id, region, p)) {
        auto wants = wanted_by(region.settings.wants, p);
        return {
            errc::conflict,
            "no other node may take partition " + std::to_string(p)
                + " of region " + in_quotes(region.settings.name)
                + (wants.empty() ? "" : ", which wants " + std::string{wants}),
            "start another node for it first, or let any node take it: "
            "troupectl region "
                + region.settings.name + " --spill 0s"};
      }
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::SetIntent& cmd) {
  auto i = nodes_.find(node_id{cmd.node()});
  if (i == nodes_.end())
    return refuse(errc::unknown_node, "no node " + std::to_string(cmd.node()),
                  "list the nodes with 'troupectl nodes'");
  auto& node = i->second;
  if (cmd.incarnation() != 0 && cmd.incarnation() != node.incarnation.value)
    return refuse(errc::conflict,
                  in_quotes(node.name) + " has restarted in the meantime",
                  "check the node, then try again if necessary");
  auto wish = cmd.intent() == proto::INTENT_DRAIN     ? intent::drain
              : cmd.intent() == proto::INTENT_RESTART ? intent::restart
                                                      : intent::none;
  if (node.liveness != liveness::up && node.intent == intent::restart)
    return refuse(errc::conflict, in_quotes(node.name) + " is restarting",
                  "start it unless it restarts automatically, then try again; "
                  "or wait until it is declared down, after restart_grace");
  if (node.liveness != liveness::up && wish != intent::none)
    return refuse(errc::conflict,
                  in_quotes(node.name) + " is "
                      + std::string{to_string(node.liveness)},
                  "only a node that is up can be asked to "
                      + std::string{to_string(wish)});
  if (wish == intent::drain) {
    const region_record* stuck = nullptr;
    bool all_stuck = true;
    for (auto& [id, region] : regions_) {
      if (!can_host(region, node))
        continue;
      bool other = has_host_beside(node.id, region);
      all_stuck = all_stuck && !other;
      if (!other)
        stuck = &region;
    }
    if (stuck && (all_stuck || !cmd.ends()))
      return refuse(errc::conflict,
                    in_quotes(node.name) + " is the only host of region "
                        + in_quotes(stuck->settings.name),
                    "start another node that hosts it first");
    if (auto why = stranded_by(node); why && !cmd.ends())
      return {why, {}, {}};
  }
  if (wish == intent::none) // an undrain cancels a removal
    node.decommissioned = false;
  if (node.intent != wish) {
    auto& event = emit(ctx, proto::EVENT_KIND_NODE_INTENT, node);
    event.set_text(std::string{to_string(wish)});
    event.set_cause(cmd.cause());
    if (node.intent != intent::none)
      event.set_duration_us(since(ctx, node.intent_time_us));
    node.intent = wish;
    node.intent_time_us = ctx.time_us;
    ctx.out.nodes = true;
  }
  return {{}, node.id, {}};
}

std::map<node_id, incarnation> shard_map::ended_starts() const {
  auto ended = retired_;
  for (auto& [id, node] : nodes_) {
    bool runs =
        node.liveness == liveness::up || node.liveness == liveness::joining;
    auto last = node.incarnation.value;
    ended[id] = incarnation{runs && last > 0 ? last - 1 : last};
  }
  return ended;
}

} // namespace troupe
