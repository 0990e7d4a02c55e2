// Nodes that have asked to leave.
#include <algorithm>

#include <troupe/cluster/coordinator/membership_planner.hpp>
#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/coordinator/voter_plan.hpp>

namespace troupe {

namespace {

constexpr boot_time voters_timeout = std::chrono::seconds{5};

// Ignores partitions that wait for the node's restart. Scans backwards, because
// the last partitions move last.
bool runs_nothing(const shard_map& map, node_id id) {
  auto& regions = map.regions();
  for (auto i = regions.rbegin(); i != regions.rend(); ++i)
    for (auto p = i->second.partitions.size(); p-- > 0;)
      if (auto& a = i->second.partitions[p];
          a.owner != a.target && (a.owner == id || a.target == id)
          && a.stage != stage::unassigned)
        return false;
  return true;
}

// Whether the node has handed over all partitions that others can take.
bool owns_nothing(const shard_map& map, node_id id) {
  auto takes = [&](auto& kv) {
    return kv.first != id && kv.second.available();
  };
  return std::ranges::none_of(map.nodes(), takes) || runs_nothing(map, id);
}

// Partitions that arrived late and have no successor are saved by the node
// itself, which needs the map for that.
bool must_save_first(const entry_builder& b, const node_record& node) {
  return b.members.voters != std::vector{node.id} && !node.lacks_disk()
         && !runs_nothing(b.map, node.id);
}

// A failure elsewhere can make a node the only replica after it has asked to
// leave. The next owner must then catch up from it first.
bool is_only_replica(const shard_map& map, node_id id) {
  for (auto& [number, region] : map.regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      if (auto& a = region.partitions[p];
          a.replicas && a.replicas->nodes.size() == 1 && a.replicas->has(id)
          && a.owner != id && !a.is_set_aside()
          && map.has_successor(id, region, p))
        return true;
  return false;
}

// This includes partitions assigned since the node's request, and those saved
// for a full-cluster shutdown that was cancelled.
bool is_drained(const shard_map& map, const node_record& node, bool rests) {
  return owns_nothing(map, node.id)
         && (rests || node.intent == intent::restart
             || !(awaits_return(map, node.id)
                  || is_only_replica(map, node.id)));
}

// If so, quorum will be lost, because the last three voters remain members.
template <class Pred>
bool all_but_one(const shard_map& map, const raft::configuration& members,
                 Pred goes) {
  auto stays = [&](auto& kv) {
    auto& node = kv.second;
    auto hosts = [&](auto& region) { return region.second.has_host(node.id); };
    return node.liveness == liveness::up && !goes(node)
           && (std::ranges::binary_search(members.voters, node.id)
               || std::ranges::any_of(map.regions(), hosts));
  };
  return members.voters.size() >= 3
         && std::ranges::count_if(map.nodes(), stays) <= 1;
}

bool is_member(const raft::configuration& members, node_id id) {
  auto in = [&](const std::vector<node_id>& xs) {
    return std::binary_search(xs.begin(), xs.end(), id);
  };
  return in(members.voters) || in(members.learners);
}

} // namespace

bool awaits_return(const shard_map& map, node_id id) {
  for (auto& [number, region] : map.regions())
    for (auto& a : region.partitions)
      if (a.awaits_restart() && (!id || a.owner == id))
        return true;
  return false;
}

bool is_recovery_source(const shard_map& map, node_id id) {
  for (auto& [number, region] : map.regions())
    if (region.settings.durable())
      for (auto& a : region.partitions)
        if (a.stage == stage::unassigned && a.source_epoch && a.source == id)
          return true;
  return false;
}

// The leaving nodes without which a partition could neither commit nor stop.
// When all nodes shut down, none takes over their replicas.
std::set<node_id>
membership_planner::needed_disks(const entry_builder& b) const {
  constexpr boot_time timeout = std::chrono::seconds{5}; // some may only drain
  auto drains = [](auto& node) { return node.intent == intent::drain; };
  std::set<node_id> out;
  if (leaves_.empty() || (!resting_ && b.now - leave_requested_at_ > timeout)
      || !all_but_one(b.map, b.members, drains))
    return out;
  auto asks = [&](node_id id) { return leaves_.contains(id); };
  auto stays = [&](node_id id) { return b.map.is_up(id) && !asks(id); };
  for (auto& [number, region] : b.map.regions()) {
    auto minimum = static_cast<std::ptrdiff_t>(b.map.replicas_min(region));
    for (auto& a : region.partitions)
      if (a.replicas && a.owner
          && std::ranges::count_if(a.replicas->nodes, stays) < minimum)
        std::ranges::copy_if(a.replicas->nodes, std::inserter(out, out.end()),
                             asks);
  }
  return out;
}

// Its successor may never come up, or catch up.
bool membership_planner::stays_voter(const entry_builder& b, node_id id) const {
  return keeps_vote(b.map, b.members, id, leaving_, view_.is_settled(b.now))
         || (is_one_of_three(b.members, id)
             && b.now - leaves_.at(id).since > voters_timeout);
}

// While another voter is being removed, the remaining quorum is unknown.
bool membership_planner::other_vote_goes(const entry_builder& b,
                                         node_id than) const {
  return std::ranges::binary_search(b.members.voters, than)
         && std::ranges::any_of(b.members.voters, [&](node_id id) {
              return id != than && leaving_.contains(id) && !stays_voter(b, id);
            });
}

// A voter that the map shows up may have died, or be about to end without
// asking. As a rule the map soon says so, and then partitions are saved first.
bool membership_planner::majority_is_in_doubt(const entry_builder& b,
                                              node_id without) const {
  auto ready = leaves_.at(without).ready;
  auto is_sure = [&](node_id id) {
    auto* node = b.map.node(id);
    return id != without && b.map.is_up(id)
           && view_.detector.last_heard(id) >= ready
           && (node->intent != intent::restart
               || view_.stopped.is_stopping(*node));
  };
  auto& voters = b.members.voters;
  return std::ranges::binary_search(voters, without)
         && 2 * std::ranges::count_if(voters, is_sure) <= std::ssize(voters);
}

struct membership_planner::leave_round {
  bool rests = false;       // partitions are to be saved where they are
  std::set<node_id> needed; // see `needed_disks`
  node_id last_vote;        // leaves after all other nodes
  bool others_go = false;
  bool awaits_moves = false;
};

// Releases drained nodes. Each leaves the Raft group, or is marked down if no
// node can take its vote. If that ends the quorum, all partitions are first
// saved in place, or they would lose their lease and then their state.
auto membership_planner::add_leaves(entry_builder& b) -> leave_progress {
  if (b.now < next_leaves_)
    return {};
  constexpr boot_time pause_max = std::chrono::seconds{1}; // requests expire
  if (!leaves_.empty() || b.map.rests())
    next_leaves_ =
        b.now + std::min(4 * pause_after(b.map.partitions()), pause_max);
  auto round = begin_leaves(b);
  for (auto i = leaves_.begin(); i != leaves_.end();)
    add_leave(b, i++->first, round);
  if (round.last_vote && !round.others_go && !any_is_about_to_ask(b)) {
    round.rests = true;
    add_last_vote(b, round.last_vote);
  }
  bool was_resting = std::exchange(resting_, round.rests);
  if (b.map.rests() && !resting_ && !any_disk_is_awaited(b.map))
    b.add().mutable_rest()->set_begins(false);
  return {round.awaits_moves, was_resting != resting_};
}

membership_planner::leave_round
membership_planner::begin_leaves(const entry_builder& b) const {
  auto serve = std::ranges::count_if(b.members.voters, [&](node_id id) {
    return b.map.is_up(id) || starting_nodes_.contains(id);
  });
  leave_round out;
  // No partition starts until a majority of the voters is back.
  out.rests = 2 * serve <= std::ssize(b.members.voters) && b.map.rests();
  out.needed = needed_disks(b);
  auto is_done = [&](auto& node) {
    return leaves_.contains(node.id) && owns_nothing(b.map, node.id);
  };
  if (!leaves_.empty() && (resting_ || !out.needed.empty()))
    out.rests = out.rests || all_but_one(b.map, b.members, is_done);
  if (!out.needed.empty() && is_at_rest(b))
    out.needed.clear();
  return out;
}

void membership_planner::add_leave(entry_builder& b, node_id id,
                                   leave_round& round) {
  auto* node = b.map.node(id);
  if (!node || !is_drained(b.map, *node, round.rests)) {
    round.awaits_moves = round.others_go = true;
    return;
  }
  bool takes_majority = !majority_without(b.map, b.members, id);
  if (round.needed.contains(id)) { // its vote may have caused the shutdown
    round.rests = round.rests || (resting_ && takes_majority);
    return;
  }
  leaving_.insert(id);
  bool stays_member = stays_voter(b, id) || awaits_return(b.map, id)
                      || view_.stopped.is_stopping(*node);
  bool group_changes_first =
      stays_member ? other_vote_goes(b, id)
                   : is_member(b.members, id) && b.members.voters.size() > 1;
  if (!stays_member && must_save_first(b, *node))
    leaving_.erase(id);
  else if (group_changes_first)
    round.others_go = true;
  else if (!stays_member)
    add_left(b, *node);
  else if (takes_majority)
    round.last_vote = id;
  else if (!std::exchange(round.others_go, true)) // one at a time
    add_vote(b, id, round);
}

// If the doubt persists, assume that quorum will be lost. A restarting node
// gets time to exit, as it would cancel a full-cluster shutdown while it is up.
void membership_planner::add_vote(entry_builder& b, node_id id,
                                  leave_round& round) {
  auto& ready = leaves_.at(id).ready;
  ready = std::min(ready, b.now);
  if (!majority_is_in_doubt(b, id))
    return add_stopped(b, id);
  auto lasts = b.now - ready - view_.settings.lease;
  if (lasts <= voters_timeout)
    return;
  round.rests = true;
  if (lasts > view_.settings.stop_deadline + view_.settings.move_step)
    add_last_vote(b, id);
}

void membership_planner::add_left(entry_builder& b, const node_record& node) {
  auto& cmd = *b.add(leaves_.at(node.id).from).mutable_node_left();
  cmd.set_node(node.id.value);
  cmd.set_incarnation(node.incarnation.value);
}

void membership_planner::add_stopped(entry_builder& b, node_id id) {
  add_down(b, *b.map.node(id), stored_text(cause_kind::stopped),
           leaves_.at(id).from);
  forget_leave(id);
}

void membership_planner::add_last_vote(entry_builder& b, node_id id) {
  if (!is_at_rest(b))
    return;
  b.add().mutable_rest()->set_begins(true);
  add_stopped(b, id);
}

// A draining node may soon ask to leave, which needs a quorum.
bool membership_planner::any_is_about_to_ask(const entry_builder& b) const {
  constexpr boot_time soon = std::chrono::milliseconds{500};
  return b.now - leave_requested_at_ < soon
         && std::ranges::any_of(b.map.nodes(), [&](auto& kv) {
              return kv.second.liveness == liveness::up
                     && kv.second.intent == intent::drain
                     && !leaves_.contains(kv.first);
            });
}

bool membership_planner::any_disk_is_awaited(const shard_map& map) const {
  // Excludes partitions that wait for an operator or for a host of the region.
  auto waits_for_disk = [&](auto& one) {
    auto* a = map.find(one.first);
    return a && !a->is_set_aside()
           && !map.region(one.first.region)->hosts.empty();
  };
  return std::ranges::any_of(view_.under_way.stranded(), waits_for_disk)
         || !view_.away.restarting.empty() || awaits_return(map);
}

// All partitions have stopped and are saved on their owners' disks. Scans
// backwards, because the last ones stop last. A durable partition that waits
// for dead replicas never stops, but loses no data.
bool membership_planner::is_at_rest(const entry_builder& b) const {
  auto has_had_time = [&](partition_key key) {
    auto step = view_.under_way.moving().find(key);
    return step != view_.under_way.moving().end()
           && b.now - step->second.since > view_.settings.move_step;
  };
  auto& regions = b.map.regions();
  for (auto i = regions.rbegin(); i != regions.rend(); ++i) {
    auto& [region, record] = *i;
    replica_placement placement{
        b.map.nodes(), record, {}, b.map.replicas_min(record)};
    for (auto p = static_cast<partition_id>(record.partitions.size());
         p-- > 0;) {
      auto& a = record.partitions[p];
      if (!b.map.is_up(a.owner)
          || (placement.is_stuck(a, view_.stopped)
              && has_had_time({region, p})))
        continue;
      if (!a.awaits_restart()
          || view_.reports.holder_of({region, p}, a) != a.owner)
        return false;
    }
  }
  return true;
}

} // namespace troupe
