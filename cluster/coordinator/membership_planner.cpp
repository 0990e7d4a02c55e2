// Nodes that start, fail or are forgotten.
#include <troupe/cluster/coordinator/membership_planner.hpp>

#include <algorithm>

namespace troupe {

// The intent was not requested: `add_down` set it in the same entry.
static bool was_thought_to_restart(const node_record& node) {
  return node.liveness == liveness::down && node.intent == intent::restart
         && node.intent_time_us == node.since_us;
}

// A restarted node waits for its old lease to expire. A node that is silent for
// longer than any lease is down. One that may only be paused gets more time,
// unless standbys can take over at once.
void membership_planner::add_nodes(entry_builder& b) {
  // For a node that is up. Its restart may have been cancelled after it exited,
  // and it may have reported its exit only to an earlier leader.
  auto gone = [&](const node_record& node, const char* cause) {
    if (node.intent != intent::restart && view_.detector.is_released(node.id)
        && !awaits_return(b.map, node.id))
      add_intent(b, node, proto::INTENT_RESTART,
                 stored_text(cause_kind::stopped));
    add_down(b, node, cause);
  };
  auto can_fail_over = [&, is_due =
                               b.now >= next_failover_check_](node_id silent) {
    if (!is_due)
      return false;
    next_failover_check_ = b.now + pause_after(b.map.partitions());
    return view_.reports.can_fail_over(silent, b.map, [&](node_id id) {
      return id != silent && !view_.suspected(id, b.now, b.map);
    });
  };
  for (auto& [id, node] : b.map.nodes()) {
    auto up = starting_nodes_.find(id);
    auto lease = node.lease + node.margin;
    if (up == starting_nodes_.end()) {
      if (node.intent == intent::drain)
        view_.detector.stop_awaiting(id);
      if (node.liveness == liveness::up
          && view_.detector.expired(id, b.now, lease)
          && (view_.detector.lost(id, b.now, lease) || can_fail_over(id)))
        gone(node,
             stored_text(view_.detector.is_released(id) ? cause_kind::stopped
                                                        : cause_kind::silent));
    } else {
      auto& cmd = up->second.command.node_up();
      bool anew = cmd.incarnation() > node.incarnation.value;
      bool old_runs = anew && node.liveness == liveness::up;
      if (old_runs && !view_.detector.is_lease_over(id, b.now, lease))
        continue;
      if (old_runs)
        gone(node, stored_text(cause_kind::restarted));
      b.add(up->second.from) = up->second.command;
      if (!anew && was_thought_to_restart(node))
        add_intent(b, node, proto::INTENT_UNSPECIFIED, "heard again");
      view_.detector.heard(id, b.now);
      starting_nodes_.erase(up);
    }
  }
  for (auto& [id, one] : starting_nodes_)
    if (!b.map.node(id))
      b.add(one.from) = one.command; // refused by the map, with the reason
  std::erase_if(starting_nodes_,
                [&](auto& kv) { return !b.map.node(kv.first); });
  auto grace =
      b.map.rests() ? view_.settings.rest_grace : view_.settings.restart_grace;
  for (auto& [id, since] : view_.away.restarting)
    if (auto* node = b.map.node(id); node && b.now - since > grace)
      add_down(b, *node, "did not return from its restart");
  for (auto& [id, since] : view_.away.joining)
    if (auto* node = b.map.node(id);
        node && starting_nodes_.count(id) == 0
        && b.now - since > view_.settings.restart_grace)
      add_down(b, *node, "never came up");
  // A diskless node can return from a network split, but not from a restart.
  constexpr boot_time longest_cut = std::chrono::minutes{10};
  for (auto& [id, since] : view_.away.down)
    if (auto* node = b.map.node(id); node && node->liveness == liveness::down) {
      auto limit = node->lacks_disk() ? longest_cut
                                      : boot_time{view_.settings.forget_after};
      // The limit may span several leaders. Each waits at least `longest_cut`.
      auto away = b.now - since;
      auto time_us = b.out.entry.time_us();
      bool is_long =
          away > limit
          || (away > longest_cut && since <= view_.led_since
              && node->since_us > 1000 * year_2025_ms
              && time_us > node->since_us
              && time_us - node->since_us
                     > static_cast<std::uint64_t>(limit.count() / 1000));
      if (limit.count() == 0 || !is_long || awaits_return(b.map, id)
          || is_recovery_source(b.map, id))
        continue;
      auto& cmd = *b.add().mutable_node_left();
      cmd.set_node(id.value);
      cmd.set_incarnation(node->incarnation.value);
    }
}

void membership_planner::add_intent(entry_builder& b, const node_record& node,
                                    proto::Intent what, const char* cause) {
  auto& cmd = *b.add().mutable_set_intent();
  cmd.set_node(node.id.value);
  cmd.set_intent(what);
  cmd.set_cause(cause);
}

// Partitions saved on the node's disk continue to wait for its return.
void membership_planner::add_down(entry_builder& b, const node_record& node,
                                  const char* cause, command_origin asked_by) {
  if (node.liveness == liveness::up && node.intent != intent::restart
      && awaits_return(b.map, node.id))
    add_intent(b, node, proto::INTENT_RESTART,
               node.intent == intent::drain
                   ? stored_text(cause_kind::stop_without_successor)
                   : stored_text(cause_kind::stopped));
  auto& cmd = *b.add(asked_by).mutable_node_down();
  cmd.set_node(node.id.value);
  cmd.set_incarnation(node.incarnation.value);
  cmd.set_cause(cause);
}

// Counts the node's durable partitions that have no in-sync replica up.
static std::size_t stranded_at(const node_record& node, const shard_map& map) {
  if (node.lacks_disk())
    return 0;
  auto is_up = [&](node_id id) { return map.is_up(id); };
  std::size_t out = 0;
  for (auto& [id, region] : map.regions())
    for (auto& a : region.partitions)
      if (a.replicas && a.replicas->has(node.id)
          && std::ranges::none_of(a.replicas->nodes, is_up))
        ++out;
  return out;
}

// A new node that takes a stopped node's name replaces it permanently, which
// discards its replicas. But an empty data directory may only be a volume that
// is not mounted.
failure membership_planner::check_replacement(const proto::MapCommand& what,
                                              const shard_map& map) {
  auto& admit = what.admit_node();
  auto* old = what.has_admit_node() ? map.node(admit.name()) : nullptr;
  if (!old || old->uuid == admit.uuid())
    return {};
  view_.detector.stop_awaiting(old->id);
  if (auto given_up = forgotten_.find(old->id);
      old->liveness == liveness::left && given_up != forgotten_.end()
      && given_up->second == old->incarnation)
    return {};
  auto stranded = stranded_at(*old, map);
  if (stranded == 0)
    return {};
  return {errc::no_owner,
          "'" + old->name + "' had another data directory, with "
              + std::to_string(stranded)
              + " durable partitions that no running node has",
          "start it with that directory, or start the nodes with the other "
          "replicas; if the directory is permanently lost: troupectl forget "
              + old->name};
}

void membership_planner::on_forget(command_origin from,
                                   const proto::ForgetRequest& what,
                                   const std::string& cause,
                                   const shard_map& map) {
  auto* node = map.node(what.node());
  bool has_left = node && node->liveness == liveness::left;
  if (!node || (has_left && stranded_at(*node, map) == 0))
    return commands_.answer(from, errc::unknown_node,
                            "no node '" + what.node() + "' is a member",
                            "list the nodes with 'troupectl nodes'");
  if (!has_left && node->liveness != liveness::down)
    return commands_.answer(
        from, errc::conflict,
        "'" + what.node() + "' is " + std::string{to_string(node->liveness)},
        "a running node cannot be forgotten: stop it first");
  enqueue_forget(from, *node, cause);
}

void membership_planner::enqueue_forget(command_origin from,
                                        const node_record& node,
                                        const std::string& cause) {
  forgotten_[node.id] = node.incarnation;
  auto name = [&](auto& cmd) {
    cmd.set_node(node.id.value);
    cmd.set_incarnation(node.incarnation.value);
  };
  // Nothing waits for it any more.
  if (node.is_member() && node.intent == intent::restart) {
    queued_command over;
    name(*over.command.mutable_node_down());
    over.command.mutable_node_down()->set_cause(
        stored_text(cause_kind::forgotten));
    commands_.waiting.push_back(std::move(over));
  }
  queued_command one{from, {}};
  name(*one.command.mutable_node_left());
  tell_cause(*one.command.mutable_node_left(), cause);
  commands_.waiting.push_back(std::move(one));
}

// A newcomer that was never up has no data and no vote. Founders have a vote,
// and no time of admission.
void membership_planner::forget_refused(node_id id, const shard_map& map) {
  if (auto* node = map.node(id);
      node && node->liveness == liveness::joining && node->since_us != 0)
    enqueue_forget({}, *node, "refused");
}

void membership_planner::add_removals(entry_builder& b) {
  for (auto& [id, since] : view_.away.down)
    if (auto* node = b.map.node(id); node && node->decommissioned
                                     && !starting_nodes_.contains(id)
                                     && !b.map.has_last_copy(id))
      enqueue_forget({}, *node, "removed");
}

void membership_planner::request_start(node_id node, queued_command command) {
  starting_nodes_[node] = std::move(command);
}

void membership_planner::request_leave(boot_time now, command_origin from) {
  if (!leaves_.contains(from.node))
    leaves_[from.node].since = leave_requested_at_ = now;
  leaves_[from.node].from = from;
}

void membership_planner::retire() {
  auto refuse = [&](command_origin to) {
    commands_.answer(to, errc::not_leader, "leadership was lost", "try again");
  };
  for (auto& [node, one] : std::exchange(starting_nodes_, {}))
    refuse(one.from);
  for (auto& [node, one] : std::exchange(leaves_, {}))
    refuse(one.from);
  leaving_.clear();
}

void membership_planner::nodes_changed(const shard_map& map) {
  next_leaves_ = boot_time{0};
  // The entry that released a node may have given its id to a new node.
  for (auto i = leaves_.begin(); i != leaves_.end();) {
    auto id = i++->first;
    auto* node = map.node(id);
    if (!node || !node->is_member() || node->liveness == liveness::joining)
      forget_leave(id);
  }
}

} // namespace troupe
