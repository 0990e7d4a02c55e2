// What is asked of the leader, and why it refuses.
#include <troupe/cluster/coordinator/coordinator.hpp>

#include <algorithm>

#include <troupe/cluster/coordinator/disk_reports_pending.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

bool is_containment(const proto::MapCommand& what) {
  return what.has_report_crash() || what.has_suspend()
         || what.has_remove_node();
}

// The rest of the map's commands are the leader's own.
bool may_ask(const proto::MapCommand& what) {
  return what.has_admit_node() || what.has_node_up() || what.has_set_intent()
         || what.has_announce_region() || what.has_configure_region()
         || what.has_delete_region() || what.has_raise_level()
         || what.has_keep() || is_containment(what) || what.has_restore()
         || what.has_backup_taken()
         || (what.has_split() && what.split().step() != proto::Split::BEGIN);
}

std::string cause_of(const proto::CommandRequest& what) {
  auto& who = what.asked_by();
  return who.empty() ? stored_text(cause_kind::requested)
                     : "asked for by " + for_people(who, 200);
}

bool is_quarantined(const proto::MoveRequest& what, const shard_map& map) {
  auto* region = map.region(what.region());
  auto* a = region ? map.find({region->id, what.partition()}) : nullptr;
  return a && a->quarantined;
}

failure settings_refusal(const proto::RegionSettings& said,
                         const shard_map& map) {
  auto mine = from_proto(said);
  auto* region = map.region(mine.name);
  if (region && said.any_durability())
    mine.durability = region->settings.durability;
  if (region && !region->agrees(mine))
    return other_settings(mine, region->settings);
  return {};
}

} // namespace

void coordinator::request(boot_time now, command_origin from,
                          const proto::CommandRequest& what,
                          const shard_map& map) {
  if (!leading_) {
    commands_.answer(from, errc::not_leader, "this node is not the leader",
                     "ask the leader");
    return;
  }
  auto cause = cause_of(what);
  using one = proto::CommandRequest;
  switch (what.request_case()) {
  case one::kMap: {
    if (what.map().has_assign()) {
      on_assign(now, from, what.map().assign(), cause, map);
      break;
    }
    if (!may_ask(what.map())) {
      commands_.answer(from, errc::conflict,
                       "only the leader may issue this command",
                       "ask for a move, a plan or an intent");
      break;
    }
    if (what.map().has_keep())
      replicas_.note_dropped(now, what.map().keep(), map);
    queued_command entry{from, what.map()};
    // Of a later release, which knows that the map does not hold it yet.
    entry.command.DiscardUnknownFields();
    failure refused;
    if (what.map().has_node_up()) {
      refused = start_refusal(what, map);
      if (refused)
        membership_.forget_refused(from.node, map);
    } else if (what.map().has_announce_region()) {
      // The rest is looked at when it is applied.
      auto& said = what.map().announce_region().settings();
      auto* region = map.region(said.name());
      entry.of = region_id{what.of_region()};
      entry.command.mutable_announce_region()->set_await_restore(
          view_.settings.await_restore);
      if (region && !entry.of
          && region->settings.durable() != from_proto(said).durable())
        refused = settings_refusal(said, map);
      if (!refused)
        refused = size_refusal(said.ByteSizeLong());
    } else if (what.map().has_raise_level()) {
      auto& raise = *entry.command.mutable_raise_level();
      refused = level_refusal(raise, map);
      tell_cause(raise, cause);
    } else if (what.map().has_configure_region()) {
      refused = region_refusal(what.map().configure_region(), map);
      if (!refused && what.asked_by() != by_keys)
        refused = weights_refusal(what.map().configure_region(), map);
      tell_cause(*entry.command.mutable_configure_region(), cause);
    } else if (what.map().has_delete_region()) {
      entry.command.mutable_delete_region()->set_cause(cause);
    } else if (is_containment(what.map())) {
      prepare_containment(entry.command, cause);
    }
    if (refused)
      commands_.answer(from, refused.code, refused.detail, refused.hint);
    else if (what.map().has_node_up())
      membership_.request_start(node_id{what.map().node_up().node()}, entry);
    else
      commands_.waiting.push_back(entry);
    break;
  }
  case one::kPlan:
    on_plan(now, from, what.plan(), cause, map);
    break;
  case one::kMove:
    if (what.asked_by() == by_replica && !is_quarantined(what.move(), map))
      commands_.answer(from, errc::conflict, "it is not quarantined",
                       "nothing to do");
    else
      on_move(now, from, what.move(), cause, map);
    break;
  case one::kLeave: {
    auto* node = map.node(from.node);
    if (!node || node->incarnation.value != what.leave().incarnation()) {
      commands_.answer(from, errc::conflict,
                       "another incarnation of the node is up",
                       "nothing to do");
      break;
    }
    membership_.request_leave(now, from);
    ownership_.drop_plans(); // it gets nothing any more
    break;
  }
  case one::kForget:
    membership_.on_forget(from, what.forget(), cause, map);
    break;
  case one::kLoad: {
    auto& reply =
        commands_.answers.emplace_back(command_answer{from, {}}).reply;
    reply.set_id(from.id);
    *reply.mutable_load() = view_.load.summary(now, what.load(), map);
    break;
  }
  case one::REQUEST_NOT_SET:
    commands_.answer(from, errc::conflict,
                     "a request that this version of troupe "
                     "does not know",
                     "upgrade this node");
  }
}

void coordinator::prepare_containment(proto::MapCommand& command,
                                      const std::string& cause) const {
  if (command.has_report_crash())
    command.mutable_report_crash()->set_suspend_after(
        view_.settings.quarantine_after);
  else if (command.has_suspend())
    command.mutable_suspend()->set_cause(cause);
  else
    command.mutable_remove_node()->set_cause(cause);
}

// Partitions with lists of keys weigh what these do.
failure coordinator::weights_refusal(const proto::ConfigureRegion& what,
                                     const shard_map& map) const {
  auto* region = map.region(what.region());
  if (what.weights().empty() || !region
      || !view_.named_keys.any_names(region->id))
    return {};
  return {errc::conflict,
          "partitions of region '" + what.region()
              + "' take their weights from their keys",
          "change the weights of the keys, with region::set_keys or in their "
          "bucket"};
}

// Why a node is not let in before it gets its partitions: it could not keep
// them.
failure coordinator::start_refusal(const proto::CommandRequest& what,
                                   const shard_map& map) const {
  if (what.level() < map.level())
    return {errc::conflict,
            "the cluster's map is at level " + std::to_string(map.level())
                + ", which this node's release of troupe cannot read",
            "start the release that the other nodes run"};
  for (auto& one : what.regions())
    if (auto why = settings_refusal(one, map))
      return why;
  return {};
}

// Every member must have said that it can read the new level: who could not
// would have another map from then on.
failure coordinator::level_refusal(proto::RaiseLevel& what,
                                   const shard_map& map) const {
  auto wanted = what.level() != 0 ? what.level() : map_level_newest;
  if (wanted > map_level_newest)
    return {errc::conflict,
            "the leader's release of troupe supports levels up to "
                + std::to_string(map_level_newest),
            "upgrade all nodes first"};
  for (auto& [id, node] : map.nodes()) {
    if (!node.is_member())
      continue;
    auto level = view_.reports.level_of(id);
    if (node.liveness != liveness::up)
      return {
          errc::conflict,
          "'" + node.name
              + "' is not up, and has not reported which levels it supports",
          "start it with this release, or forget it: troupectl forget "
              + node.name};
    if (level == 0)
      return {
          errc::conflict,
          "'" + node.name
              + "' has not yet told the new leader which levels it supports",
          "try again in a second"};
    if (level < wanted)
      return {errc::conflict,
              "'" + node.name + "' runs a release that supports levels up to "
                  + std::to_string(level),
              "upgrade it first"};
  }
  what.set_level(wanted);
  return {};
}

void coordinator::on_plan(boot_time now, command_origin from,
                          const proto::PlanRequest& what,
                          const std::string& cause, const shard_map& map) {
  command_answer out{from, {}};
  out.reply.set_id(from.id);
  bool found = what.region().empty();
  std::string waits;
  for (auto& [id, region] : map.regions()) {
    if (!what.region().empty() && region.settings.name != what.region())
      continue;
    found = true;
    if (waits.empty())
      waits = ownership_.waiting_for(now, region, what.apply(), map);
    auto result = ownership_.preview(now, region, map);
    if (auto* refused = std::get_if<placement_refusal>(&result)) {
      commands_.answer(from, errc::conflict, refused->text,
                       "correct the strategy of region '" + region.settings.name
                           + "'");
      return;
    }
    add_rows(out.reply, region, std::get<placement_plan>(result), map);
    if (what.apply())
      ownership_.rebalance(id, cause);
  }
  if (!found)
    commands_.answer(from, errc::unknown_region,
                     "no region '" + what.region() + "'",
                     "list the regions with 'troupectl regions'");
  else {
    out.reply.set_waiting_for(waits);
    commands_.answers.push_back(std::move(out));
  }
}

// Somebody says that a partition is to begin without the state that it had.
void coordinator::on_assign(boot_time now, command_origin from,
                            const proto::Assign& what, const std::string& cause,
                            const shard_map& map) {
  auto row = what.rows_size() == 1 ? what.rows(0) : proto::PartitionRow{};
  auto* region = map.region(region_id{row.region()});
  if (!region || !row.state_lost())
    return commands_.answer(from, errc::conflict,
                            "only the leader may issue this command",
                            "ask for a move");
  proto::MoveRequest move;
  move.set_region(region->settings.name);
  move.set_partition(row.partition());
  move.set_to(map.name_of(node_id{row.node()}));
  on_move(now, from, move, cause, map, true);
}

void coordinator::on_move(boot_time now, command_origin from,
                          const proto::MoveRequest& what,
                          const std::string& cause, const shard_map& map,
                          bool without_state) {
  auto* region = map.region(what.region());
  if (!region)
    return commands_.answer(from, errc::unknown_region,
                            "no region '" + what.region() + "'",
                            "list the regions with 'troupectl regions'");
  if (what.partition() >= region->partitions.size())
    return commands_.answer(from, errc::partition_out_of_range,
                            "partition " + std::to_string(what.partition())
                                + " of "
                                + std::to_string(region->partitions.size()),
                            "partitions are numbered from 0");
  auto* target = map.node(what.to());
  if (!target)
    return commands_.answer(from, errc::unknown_node,
                            "no node '" + what.to() + "'",
                            "list the nodes with 'troupectl nodes'");
  if (!target->available() || membership_.is_leaving(target->id)
      || !map.can_host(*region, *target))
    return commands_.answer(
        from, errc::conflict,
        "'" + what.to() + "' cannot take partitions of '" + what.region()
            + "' now",
        "choose a node that hosts the region and has its roles, is "
        "up and not draining, and has a weight above 0");
  auto& a = region->partitions[what.partition()];
  if (a.is_suspended() && !without_state)
    return commands_.answer(from, errc::conflict, "the partition is suspended",
                            "resume it first: troupectl resume " + what.region()
                                + " " + std::to_string(what.partition()));
  // For a disk that may never come back, or for another node.
  bool waits =
      a.parked || (region->settings.durable() && a.stage == stage::unassigned);
  if (without_state && !a.quarantined && !waits)
    return commands_.answer(
        from, errc::conflict,
        "partition " + std::to_string(what.partition()) + " of '"
            + what.region() + "' is " + std::string{to_string(a.stage)}
            + ", and keeps its state",
        "a partition can start empty only if it is quarantined, "
        "parked, or durable and without an owner");
  if (without_state && !a.quarantined
      && is_kept({region->id, what.partition()}, map))
    return commands_.answer(from, errc::conflict,
                            "partition " + std::to_string(what.partition())
                                + " of '" + what.region()
                                + "' is on the disk of a node that is up",
                            "move it without --empty: it keeps its state");
  if (a.stage == stage::running && a.owner == target->id)
    return commands_.answer(from, errc::conflict,
                            "partition " + std::to_string(what.partition())
                                + " of '" + what.region() + "' runs on '"
                                + what.to() + "' already",
                            "nothing to do, or name another node");
  if (a.stage != stage::running
      && (a.stage != stage::unassigned
          || (a.source_epoch && !a.quarantined && !waits)))
    return commands_.answer(from, errc::conflict,
                            "partition " + std::to_string(what.partition())
                                + " is " + std::string{to_string(a.stage)}
                                + " now",
                            "wait until it is running, then try again");
  if (a.stage == stage::running
      && view_.reports.lacks_disk_space(target->id, *region))
    return commands_.answer(from, errc::conflict,
                            "'" + what.to()
                                + "' has too little free disk space",
                            "choose another node, or free disk space there");
  if (a.stage == stage::running)
    if (auto other = view_.reports.missing_link(
            map, {region->id, what.partition()}, target->id))
      return refuse_without_link(from, target->id, other, map);
  std::erase_if(commands_.waiting, [&](const queued_command& earlier) {
    return earlier.is_accepted_move()
           && key_of(earlier.command.pause().rows(0))
                  == partition_key{region->id, what.partition()};
  });
  queued_command one{from, {}};
  proto::PartitionRow* row;
  if (a.stage == stage::running) {
    one.command.mutable_pause()->set_cause(cause);
    row = one.command.mutable_pause()->add_rows();
  } else {
    one.command.mutable_assign()->set_cause(cause);
    row = one.command.mutable_assign()->add_rows();
  }
  set_row(*row, {region->id, what.partition()}, a, target->id);
  row->set_state_lost(without_state && (a.source_epoch || a.is_suspended()));
  if (what.accept_loss() && region->settings.durable() && waits
      && a.source_epoch)
    if (auto why = accept_loss(now, *row, map))
      return commands_.answer(from, why.code, why.detail, why.hint);
  commands_.waiting.push_back(std::move(one));
}

// By a node that is up, and has not said that it lacks it.
bool coordinator::is_kept(partition_key key, const shard_map& map) const {
  auto& a = *map.find(key);
  auto is_up = [&](node_id id) { return map.is_up(id); };
  return a.replicas && a.source_epoch
         && std::ranges::any_of(a.replicas->nodes, is_up)
         && view_.reports.source_of(key, a, map, false) != node_id{};
}

// Uses the best leftover replica, unless an in-sync replica is up after all.
failure coordinator::accept_loss(boot_time now, proto::PartitionRow& row,
                                 const shard_map& map) const {
  auto key = key_of(row);
  auto source = view_.reports.source_of(key, *map.find(key), map, false);
  if (source && *source)
    return {};
  // A node searches for leftover replicas only after a fifth of `move_step`.
  bool is_new = now - view_.came_up < view_.settings.move_step / 3;
  if (!source || is_new || !view_.under_way.is_long_stranded(now, key)
      || view_.under_way.many_start(now - view_.settings.move_step))
    return {errc::conflict, disk_reports_pending, "try again in a few seconds"};
  auto best = view_.reports.best_leftover(key);
  if (!best && ownerless().size() > view_.settings.heartbeat_facts_max)
    return {errc::conflict,
            "nodes report only the first "
                + std::to_string(view_.settings.heartbeat_facts_max)
                + " partitions that have no in-sync replica",
            "recover those partitions first"};
  if (!best)
    return {errc::conflict,
            "no node that is up has any data of partition "
                + std::to_string(key.partition),
            "start a node that has a replica, or start the partition empty "
            "with --empty"};
  row.set_state_lost(true);
  row.set_source(best->node.value);
  row.set_source_epoch(best->epoch.value);
  return {};
}

} // namespace troupe
