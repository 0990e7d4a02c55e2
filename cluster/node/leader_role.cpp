#include <troupe/cluster/node/leader_role.hpp>

#include <troupe/cluster/coordinator/voter_plan.hpp>

namespace troupe {

bool is_grave(const proto::CommandRequest& x) {
  auto& what = x.map();
  return x.has_move() || x.has_forget() || what.has_assign()
         || what.has_configure_region() || what.has_delete_region()
         || what.has_raise_level() || what.has_remove_node();
}

bool tells_any(const proto::Facts& x) {
  return !x.confirmed().empty() || !x.started().empty() || !x.failed().empty()
         || !x.quiet().empty() || !x.busy().empty();
}

void leader_role::changed(boot_time now, const raft::leadership& before) {
  bool led = before.role == raft::role::leader;
  bool is_same_term = led && before.term == node_.leadership.term;
  if (node_.leads() && !is_same_term) {
    auto age = static_cast<std::int64_t>(node_.leadership.leader_ack_age)
               * boot_time{node_.settings().tick};
    led_from_ = now > age ? now - age : boot_time{0};
  }
  if (led && !node_.leads()) {
    if (proposed_)
      node_.planner.failed(std::exchange(proposed_, std::nullopt)->what,
                           errc::outcome_unknown);
    node_.planner.retire();
    release_commands(now, no_round); // which it refuses
    echoes_.clear();
    node_.clock.forget_others();
  }
  if (node_.decides() && !(is_same_term && before.caught_up)) {
    echoes_.clear();
    stalled_.clear();
    node_.planner.lead(now, led_from_, node_.map);
  }
}

void leader_role::tick(boot_time now, const map_snapshots& snapshots) {
  node_.clock.decide(now, node_.members().voters, node_.map);
  auto status = node_.raft.status();
  for (auto& [id, has] : status.matches)
    if (id != node_.self())
      stalled_.update(now, id, has, status.commit, snapshots.progress_at(id));
  stalled_.forget_others(now);
  node_.findings = {{},
                    node_.planner.other_keys(now, node_.map),
                    node_.planner.outages(),
                    node_.planner.full_nodes()};
  for (auto& [id, node] : node_.map.nodes())
    if (node.liveness == liveness::up && id != node_.self()
        && node_.planner.suspected(id, now, node_.map))
      node_.findings.suspected.push_back(id);
}

void leader_role::on(boot_time now, node_id from,
                     const proto::Heartbeat& beat) {
  if (!node_.leads())
    return;
  node_.clock.heard(now, from, beat);
  if (!node_.leadership.caught_up)
    return;
  if (!node_.clock.offset())
    node_.clock.decide(now, node_.members().voters, node_.map);
  auto* node = node_.map.node(from);
  auto started = incarnation{beat.incarnation()};
  if (!node || node->incarnation != started)
    return;
  if (stalled_.is_stalled(from, now) && !beat.last())
    return; // it is as good as silent
  // The renewal is urgent for a node that has news, has just found this leader,
  // or has a short lease.
  bool soon = tells_any(beat.facts()) || !node_.planner.has_heard(from)
              || node->lease < 10 * node_.settings().heartbeat;
  node_.planner.heard(now, from, started, log_index{beat.applied()},
                      beat.facts(), node_.map);
  node_.planner.reads(from, beat.level());
  if (beat.has_load())
    node_.planner.measured(now, from, beat.load(), node_.map);
  named_keys::fingerprints keys;
  for (auto& [region, fingerprint] : beat.keys())
    keys[region_id{region}] = fingerprint;
  node_.planner.names_keys(from, std::move(keys));
  if (beat.last())
    node_.planner.released(from);
  else if (node->liveness == liveness::up) {
    echoes_.arrived(
        {from, started, boot_time{beat.sent_ns()}, node_.raft.last(), soon});
    start_round();
  }
}

// Starts the round that the waiting heartbeats need, if none is under way.
void leader_role::start_round() {
  if (!echoes_.wants_round())
    return;
  if (auto round = node_.raft.start_round())
    echoes_.round_started(*round);
}

std::vector<proto::Echo> leader_role::renew_leases(boot_time now,
                                                   std::uint64_t round) {
  std::vector<proto::Echo> own;
  for (auto& e : echoes_.confirmed(round)) {
    if (!node_.clock.offset())
      break; // no lease without the time [INV-TIME-2]
    proto::Echo reply;
    reply.set_cluster_time_us(
        static_cast<std::int64_t>(time_at(now, *node_.clock.offset())));
    reply.set_sent_ns(e.sent.count());
    reply.set_last_index(e.last_index.value);
    reply.set_incarnation(e.started.value);
    for (auto id : node_.findings.suspected)
      reply.add_suspected(id.value);
    for (auto& [region, nodes] : node_.findings.other_keys)
      for (auto id : nodes) {
        auto& other = *reply.add_other_keys();
        other.set_region(region.value);
        other.set_node(id.value);
      }
    for (auto id : node_.findings.full_nodes)
      reply.add_full(id.value);
    to_proto(node_.findings.outages, *reply.mutable_outages());
    if (e.to == node_.self())
      own.push_back(reply);
    else
      node_.send(e.to, frame_kind::echo, reply);
  }
  return own;
}

void leader_role::on(boot_time now, node_id from,
                     const proto::CommandRequest& request) {
  if (node_.decides()) {
    // A node whose log is stalled would be declared down again.
    auto* node = node_.map.node(from);
    if (request.map().has_node_up() && node
        && request.map().node_up().incarnation() == node->incarnation.value
        && stalled_.is_stalled(from, now))
      return;
    take_command(now, {from, request.id()}, request);
    return;
  }
  proto::CommandReply reply;
  reply.set_id(request.id());
  reply.set_code(static_cast<std::uint32_t>(errc::not_leader));
  reply.set_node(node_.leader().value); // whom to ask
  node_.send(from, frame_kind::command_reply, reply);
}

// Every node passes a check on, and the last one is the leader that began it.
void leader_role::on(boot_time now, proto::LinkCheck check) {
  auto& route = check.route();
  if (route.size() != 5 || check.hop() < 0)
    return;
  while (check.hop() < route.size() && route[check.hop()] == node_.self().value)
    check.set_hop(check.hop() + 1);
  if (check.hop() < route.size())
    node_.send(node_id{route[check.hop()]}, frame_kind::link_check, check);
  else
    node_.planner.link_checked(now, {node_id{route[1]}, node_id{route[2]}},
                               boot_time{check.asked_ns()});
}

// A leader learns late that it has lost its majority, and an entry that it has
// logged by then may commit at any later time. [INV-COORD-12]
void leader_role::take_command(boot_time now, command_origin from,
                               const proto::CommandRequest& request) {
  if (is_grave(request))
    held_.push_back(
        {from, request, node_.raft.start_round().value_or(no_round)});
  else
    node_.planner.request(now, from, request, node_.map);
}

bool leader_role::release_commands(boot_time now, std::uint64_t round) {
  bool any = false;
  for (; !held_.empty() && held_.front().round <= round; any = true) {
    node_.planner.request(now, held_.front().from, held_.front().request,
                          node_.map);
    held_.pop_front();
  }
  return any;
}

void leader_role::propose(boot_time now) {
  auto next = node_.planner.next(now, node_.clock.time_us(now), node_.map,
                                 node_.members());
  for (auto [owner, target] : node_.planner.take_link_checks()) {
    proto::LinkCheck check;
    check.set_asked_ns(now.count());
    for (auto id : {node_.self(), owner, target, owner, node_.self()})
      check.add_route(id.value);
    on(now, check);
  }
  if (!next)
    return;
  auto bytes =
      std::make_shared<const std::string>(next->entry.SerializeAsString());
  auto placed = node_.raft.propose({bytes});
  if (!placed)
    node_.planner.failed(*next, errc::no_quorum);
  else
    proposed_ = in_flight{std::move(*next), placed.term, placed.index};
}

void leader_role::entry_applied(const raft::entry& entry,
                                const decltype(applied::results)& results) {
  if (proposed_ && proposed_->index == entry.index) {
    auto mine = *std::exchange(proposed_, std::nullopt);
    if (mine.term == entry.term)
      node_.planner.done(mine.what, entry.index, results);
    else
      node_.planner.failed(mine.what, errc::not_leader);
  }
}

// This reads all nodes and regions, so it runs less often in a large cluster.
void leader_role::change_members(boot_time now) {
  if (now < next_members_)
    return;
  // A proposal to declare a node down was checked against the current voters.
  if (proposed_
      && std::ranges::any_of(proposed_->what.entry.commands(),
                             &proto::MapCommand::has_node_down))
    return;
  auto status = node_.raft.status();
  std::set<node_id> caught_up;
  for (auto& [id, match] : status.matches)
    if (match.value + 100 >= status.commit.value
        && !node_.planner.suspected(id, now, node_.map))
      caught_up.insert(id);
  std::set<node_id> silent;
  for (auto id : node_.members().voters)
    if (id != node_.self() && node_.planner.suspected(id, now, node_.map))
      silent.insert(id);
  auto change = next_member_change(node_.map, node_.members(), node_.self(),
                                   caught_up, node_.planner.leaving(), silent,
                                   node_.planner.is_settled(now),
                                   node_.planner.expected_back(now, node_.map));
  node_.raft.pursue(change);
  next_members_ = now
                  + (node_.map.nodes().size() + node_.map.regions().size()) / 64
                        * std::chrono::milliseconds{1};
  if (change)
    return;
  // A transfer blocks proposals, so it is rare and needs all voters.
  auto in_reach = [&](node_id id) {
    return id == node_.self() || caught_up.contains(id);
  };
  if (now >= next_hand_over_
      && std::ranges::all_of(node_.members().voters, in_reach)
      && is_one_too_many(node_.map, node_.members(), node_.self(),
                         node_.planner.leaving(), node_.planner.is_settled(now))
      && hand_over())
    next_hand_over_ = now + 20 * node_.settings().election_max;
}

// Each try is with the next voter: the last one may be dead, or not reach the
// others.
bool leader_role::hand_over() {
  auto voters = node_.members().voters;
  std::rotate(voters.begin(), std::ranges::upper_bound(voters, offered_to_),
              voters.end());
  for (auto id : voters) {
    auto* node = node_.map.node(id);
    if (id != node_.self() && node && node->liveness == liveness::up
        && node->intent == intent::none && !node_.planner.leaving().count(id)
        && node_.raft.transfer(id)) {
      offered_to_ = id;
      return true;
    }
  }
  return false;
}

} // namespace troupe
