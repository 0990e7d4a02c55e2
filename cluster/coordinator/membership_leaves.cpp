// Nodes that have asked to leave.
#include <algorithm>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/coordinator/membership_planner.hpp>
#include <troupe/cluster/coordinator/voter_plan.hpp>

namespace troupe {

namespace {

// How long who leaves waits for other voters.
constexpr boot_time voters_patience = std::chrono::seconds{5};

// But for what waits for its restart. The last partitions go last: those are
// looked at first.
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

// Whether a node has given all away that others can take.
bool owns_nothing(const shard_map& map, node_id id) {
  auto takes = [&](auto& kv) {
    return kv.first != id && kv.second.available();
  };
  return std::ranges::none_of(map.nodes(), takes) || runs_nothing(map, id);
}

// It has become that since it asked to leave, as a partition failed elsewhere.
// The next owner has to get its copy first.
bool is_last_keeper(const shard_map& map, node_id id) {
  for (auto& [number, region] : map.regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      if (auto& a = region.partitions[p];
          a.keepers && a.keepers->nodes.size() == 1 && a.keepers->has(id)
          && a.owner != id && !a.is_set_aside()
          && map.has_taker_beside(id, region, p))
        return true;
  return false;
}

// What it was given since it asked goes first, and what it saved for a rest
// that was called off.
bool has_given_all(const shard_map& map, const node_record& node, bool rests) {
  return owns_nothing(map, node.id)
         && (rests || node.intent == intent::restart
             || !(awaits_return(map, node.id) || is_last_keeper(map, node.id)));
}

// So no majority stays: the last three voters remain members.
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

bool has_events(const shard_map& map, node_id id) {
  for (auto& [number, region] : map.regions())
    if (region.settings.durable())
      for (auto& a : region.partitions)
        if (a.stage == stage::unassigned && a.source_epoch && a.source == id)
          return true;
  return false;
}

// When all stop, nobody takes over copies. Without these nodes that ask to
// leave, a partition could neither answer nor stop.
std::set<node_id>
membership_planner::needed_disks(const entry_builder& b) const {
  constexpr boot_time patience = std::chrono::seconds{5}; // some may only drain
  auto drains = [](auto& node) { return node.intent == intent::drain; };
  std::set<node_id> out;
  if (leaves_.empty() || (!resting_ && b.now - wished_at_ > patience)
      || !all_but_one(b.map, b.members, drains))
    return out;
  auto asks = [&](node_id id) { return leaves_.contains(id); };
  auto stays = [&](node_id id) { return b.map.is_up(id) && !asks(id); };
  for (auto& [number, region] : b.map.regions()) {
    auto least = static_cast<std::ptrdiff_t>(b.map.keepers_min(region));
    for (auto& a : region.partitions)
      if (a.keepers && a.owner
          && std::ranges::count_if(a.keepers->nodes, stays) < least)
        std::ranges::copy_if(a.keepers->nodes, std::inserter(out, out.end()),
                             asks);
  }
  return out;
}

// Its successor may never come up, or catch up.
bool membership_planner::stays_voter(const entry_builder& b, node_id id) const {
  return keeps_vote(b.map, b.members, id, leaving_, view_.is_settled(b.now))
         || (is_one_of_three(b.members, id)
             && b.now - leaves_.at(id).since > voters_patience);
}

// Until it has, nobody can tell whether a majority stays without this one.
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
           && (node->intent != intent::restart || view_.stopped.stops(*node));
  };
  auto& voters = b.members.voters;
  return std::ranges::binary_search(voters, without)
         && 2 * std::ranges::count_if(voters, is_sure) <= std::ssize(voters);
}

// What one look at all who ask to leave finds.
struct membership_planner::leave_round {
  bool rests = false;       // partitions are to be saved where they are
  std::set<node_id> needed; // see `needed_disks`
  node_id last_vote;        // it goes when nobody else is about to
  bool others_go = false;
  bool awaits_moves = false;
};

// Who has given everything away is let go: out of the group, or, if nobody can
// take its vote, as one that is down. If it takes the majority along, whatever
// still ran would be caught without a lease, and lost with its process: so all
// partitions are saved where they are first.
auto membership_planner::add_leaves(entry_builder& b) -> leave_progress {
  if (b.now < next_leaves_)
    return {};
  constexpr boot_time pause_max = std::chrono::seconds{1}; // who asks gives up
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
  // Nothing starts before most of them are back.
  out.rests = 2 * serve <= std::ssize(b.members.voters)
              && (b.map.rests() || b.map.level() < 2);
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
  if (!node || !has_given_all(b.map, *node, round.rests)) {
    round.awaits_moves = round.others_go = true;
    return;
  }
  bool takes_majority = !majority_without(b.map, b.members, id);
  if (round.needed.contains(id)) { // the rest may have begun for its vote
    round.rests = round.rests || (resting_ && takes_majority);
    return;
  }
  leaving_.insert(id);
  bool stays_member = stays_voter(b, id) || awaits_return(b.map, id)
                      || view_.stopped.stops(*node);
  bool group_changes_first =
      stays_member ? other_vote_goes(b, id)
                   : is_member(b.members, id) && b.members.voters.size() > 1;
  if (group_changes_first)
    round.others_go = true;
  else if (!stays_member)
    add_left(b, *node);
  else if (takes_majority)
    round.last_vote = id;
  else if (!std::exchange(round.others_go, true)) // one at a time
    add_vote(b, id, round);
}

// A doubt that lasts is taken for the worst. Who restarts has its time to go:
// while it is up, a rest would be called off.
void membership_planner::add_vote(entry_builder& b, node_id id,
                                  leave_round& round) {
  auto& ready = leaves_.at(id).ready;
  ready = std::min(ready, b.now);
  if (!majority_is_in_doubt(b, id))
    return add_stopped(b, id);
  auto lasts = b.now - ready - view_.settings.lease;
  if (lasts <= voters_patience)
    return;
  round.rests = true;
  if (lasts > view_.settings.stop_deadline + view_.settings.move_step)
    add_last_vote(b, id);
}

// What has come since it asked, and nobody takes, it saves by itself.
void membership_planner::add_left(entry_builder& b, const node_record& node) {
  if (b.members.voters != std::vector{node.id} && !node.lacks_disk()
      && !runs_nothing(b.map, node.id))
    return;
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
  if (b.map.level() >= 2)
    b.add().mutable_rest()->set_begins(true);
  add_stopped(b, id);
}

// Who drains may be: without a majority nobody could let it go.
bool membership_planner::any_is_about_to_ask(const entry_builder& b) const {
  constexpr boot_time soon = std::chrono::milliseconds{500};
  return b.now - wished_at_ < soon
         && std::ranges::any_of(b.map.nodes(), [&](auto& kv) {
              return kv.second.liveness == liveness::up
                     && kv.second.intent == intent::drain
                     && !leaves_.contains(kv.first);
            });
}

bool membership_planner::any_disk_is_awaited(const shard_map& map) const {
  // Not one that waits for people, or for a program that has its region.
  auto waits_for_disk = [&](auto& one) {
    auto* a = map.find(one.first);
    return a && !a->is_set_aside()
           && !map.region(one.first.region)->hosts.empty();
  };
  return std::ranges::any_of(view_.under_way.stranded(), waits_for_disk)
         || !view_.away.restarting.empty() || awaits_return(map);
}

// No partition runs, and what each had is on its owner's disk. The last ones
// get there last. A durable one that waits for dead keepers never does, and
// loses nothing by that.
bool membership_planner::is_at_rest(const entry_builder& b) const {
  auto has_had_time = [&](partition_key key) {
    auto step = view_.under_way.moving().find(key);
    return step != view_.under_way.moving().end()
           && b.now - step->second.since > view_.settings.move_step;
  };
  auto& regions = b.map.regions();
  for (auto i = regions.rbegin(); i != regions.rend(); ++i) {
    auto& [region, record] = *i;
    keeper_places places{b.map.nodes(), record, {}, b.map.keepers_min(record)};
    for (auto p = static_cast<partition_id>(record.partitions.size());
         p-- > 0;) {
      auto& a = record.partitions[p];
      if (!b.map.is_up(a.owner)
          || (places.is_stuck(a, view_.stopped) && has_had_time({region, p})))
        continue;
      if (!a.awaits_restart()
          || view_.reports.holder_of({region, p}, a) != a.owner)
        return false;
    }
  }
  return true;
}

} // namespace troupe
