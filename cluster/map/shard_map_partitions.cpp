// Commands about regions and their partitions. A row that names another epoch
// than the map has is late and changes nothing.
#include <algorithm>
#include <utility>

#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

// Does nothing if too few other replicas are up. [INV-KEEP-8]
void shard_map::drop_replica(apply_context& ctx, assignment& a,
                             const region_record& region,
                             node_id replica) const {
  if (!a.replicas || !a.replicas->has(replica))
    return;
  auto& all = a.replicas->nodes;
  auto others = std::count_if(all.begin(), all.end(), [&](node_id id) {
    return id != replica && is_up(id);
  });
  if (static_cast<std::size_t>(others) >= replicas_min(region)) {
    std::erase(all, replica);
    a.replicas->changed_at = ctx.at;
  }
}

// What is known of a saved state stays: the next owner may still get it. What a
// durable partition has done is on its keepers' disks, however it ended.
void shard_map::unassign(assignment& a, const region_record& region) {
  bool durable = region.settings.durable();
  if (std::exchange(a.serves, false)) { // it has saved nothing
    a.stage = stage::running;
    a.cause.reset();
  }
  if (a.stage == stage::pausing || (durable && a.stage == stage::running)) {
    a.source = durable ? a.owner : node_id{};
    a.source_epoch = a.epoch;
  }
  a.stage = stage::unassigned;
  a.quarantined = a.is_suspended();
  a.owner = {};
  a.owner_incarnation = {};
  a.target = {};
}

// What it kept is gone for good, and its id may be another node's one day.
void shard_map::forget_copies(apply_context& ctx, node_id gone) {
  for (auto& [id, region] : regions_)
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& now = region.partitions[p].replicas;
      if (!now || (!now->has(gone) && now->learner != gone))
        continue;
      auto& a = region.partitions.change(p);
      std::erase(a.replicas->nodes, gone);
      if (a.replicas->learner == gone)
        a.replicas->learner = {};
      a.replicas->changed_at = a.version = ctx.at;
      ctx.out.partitions.push_back({id, p});
    }
}

// `keep_restarting`: what has stopped to wait for its owner's restart stays.
void shard_map::unassign_all(apply_context& ctx, node_id owner,
                             bool keep_restarting) {
  for (auto& [id, region] : regions_) {
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      start_again_if_lost(ctx, region, p);
      auto& now = region.partitions[p];
      if (now.owner != owner
          || (keep_restarting && now.awaits_restart() && !now.serves))
        continue;
      auto& a = region.partitions.change(p);
      unassign(a, region);
      a.version = ctx.at;
      a.stage_time_us = ctx.time_us;
      ctx.out.partitions.push_back({id, p});
      start_again_if_lost(ctx, region, p);
    }
  }
}

// A node that stopped without a quorum has saved states of which the map knows
// nothing. So the planner asks for them before it starts a partition empty.
void shard_map::seek_saved_states(apply_context& ctx) {
  for (auto& [id, region] : regions_)
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& now = region.partitions[p];
      if (region.settings.durable() || now.stage != stage::unassigned
          || !now.epoch || now.source_epoch || now.cause || now.target
          || now.is_set_aside())
        continue;
      auto& sought = region.partitions.change(p);
      sought.source_epoch = sought.epoch;
      sought.version = ctx.at;
      ctx.out.partitions.push_back({id, p});
    }
}

// Returns the region of that name, if there is one already.
region_record& shard_map::add_region(apply_context& ctx,
                                     const region_settings& settings) {
  auto id = region_ids_.try_emplace(settings.name, next_region_).first->second;
  auto [found, is_new] = regions_.try_emplace(id);
  auto& region = found->second;
  if (!is_new)
    return region;
  ++next_region_;
  region.id = id;
  region.settings = settings;
  region.partitions.resize(settings.partitions, ctx.at);
  region.version = ctx.at;
  if (settings.entities)
    region.growth = {{settings.partitions, settings.partitions},
                     settings.partitions};
  return region;
}

command_result shard_map::on(apply_context& ctx,
                             const proto::AnnounceRegion& cmd) {
  auto* node = this->node(node_id{cmd.node()});
  if (!node || node->incarnation.value != cmd.incarnation())
    return refuse(errc::conflict, "the node has restarted in the meantime",
                  "nothing to do");
  auto settings = from_proto(cmd.settings());
  bool is_new = !this->region(settings.name);
  auto& region = add_region(ctx, settings);
  if (is_new) {
    region.is_durability_unstated =
        cmd.durability_unstated() && level_ >= map_level_defaults;
    auto& event = emit(ctx, proto::EVENT_KIND_REGION_ANNOUNCED, *node);
    event.set_region(settings.name);
    event.set_cause("announced");
    event.set_text(std::to_string(settings.partitions) + " partitions");
    if (cmd.await_restore() && settings.durable() && !restored_)
      suspend_for_restore(ctx, region);
  }
  bool agrees =
      ctx.old.compares_all_options
          ? settings == region.settings || settings == region.announced
          : region.options_agree(settings);
  if (!agrees || (cmd.hosts() && settings.entities != region.settings.entities))
    return {other_settings(settings, region.settings), {}, {}};
  auto& hosts = region.hosts;
  auto at = std::lower_bound(hosts.begin(), hosts.end(), node->id);
  bool listed = at != hosts.end() && *at == node->id;
  if (cmd.hosts() && !listed)
    hosts.insert(at, node->id);
  else if (!cmd.hosts() && listed)
    hosts.erase(at);
  ctx.out.regions.push_back(region.id);
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Pause& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    auto target = node_id{row.node()};
    bool moves = a && a->stage == stage::pausing && a->target != target;
    if (!a || !node(target) || (a->stage != stage::running && !moves))
      continue;
    a->cause = cmd.cause();
    auto& event = emit(ctx, proto::EVENT_KIND_PARTITION_PAUSED, row, *a);
    event.set_to(target.value);
    event.set_to_name(name_of(target));
    if (a->stage != stage::pausing) {
      a->move_time_us = ctx.time_us;
      a->serves = row.serves();
    }
    a->stage = stage::pausing;
    if (a->replicas) // it must answer its last requests
      a->replicas->is_provisional = false;
    a->target = target;
    touch(ctx, row, *a);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::EndServing& cmd) {
  for (auto& row : cmd.closed())
    if (auto* a = find_row(row); a && std::exchange(a->serves, false)) {
      a->move_time_us = ctx.time_us;
      touch(ctx, row, *a);
    }
  for (auto& row : cmd.cancelled()) {
    auto* a = find_row(row);
    if (!a || !std::exchange(a->serves, false))
      continue;
    auto& event = emit(ctx, proto::EVENT_KIND_MOVE_POSTPONED, row, *a);
    event.set_to(a->target.value);
    event.set_to_name(name_of(a->target));
    event.set_text(row.text());
    a->stage = stage::running;
    a->target = {};
    a->cause.reset();
    touch(ctx, row, *a);
    stop_suspended(ctx, row);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Assign& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    auto* owner = node(node_id{row.node()});
    if (!a || !owner || owner->liveness != liveness::up)
      continue;
    // Only an operator who discards the state may start it. [INV-MAP-8]
    if (a->quarantined && a->is_suspended()) {
      if (!row.state_lost()
          || !cmd.cause().starts_with(stored_text(cause_kind::requested)))
        continue;
      a->containment.reset();
    }
    if (a->epoch && (row.state_lost() || row.source() == 0))
      note_lost_copy(ctx, row);
    bool confirmed = a->stage == stage::pausing && row.source() != 0;
    auto kind = confirmed ? proto::EVENT_KIND_PARTITION_CONFIRMED
                          : proto::EVENT_KIND_PARTITION_ASSIGNED;
    // Without a cause it was running, and its state was only sought.
    bool was_saved =
        a->source_epoch
        && (a->cause || level_ < map_level_defaults
            || region(region_id{row.region()})->settings.durable());
    if (!cmd.cause().empty())
      a->cause = cmd.cause(); // else that of the move which goes on
    if (!confirmed)
      a->move_time_us = ctx.time_us;
    auto& event = emit(ctx, kind, row, *a);
    event.set_to(owner->id.value);
    event.set_to_name(owner->name);
    if (row.state_lost()) {
      auto& lost = emit(ctx, proto::EVENT_KIND_STATE_LOST, row, *a);
      if (!ctx.old.omits_unsaved_cause && a->stage == stage::unassigned
          && !was_saved)
        lost.set_cause("not saved");
      a->replicas.reset(); // nothing of before is waited for
      if (auto& of = regions_.at(region_id{row.region()});
          level_ >= map_level_releases && of.settings.entities
          && of.settings.durable())
        of.rewound_at = ctx.at;
      if (node_id has{row.source()}) {
        lost.set_text("it goes on from the older copy on " + name_of(has));
        a->replicas = replica_set{{has}, {}, ctx.at};
      }
    }
    // The start would wait for those that are away.
    if (a->replicas && a->stage == stage::unassigned)
      for (auto id : std::vector{a->replicas->nodes})
        if (!is_up(id))
          drop_replica(ctx, *a, *region(region_id{row.region()}), id);
    a->stage = stage::starting;
    a->owner = owner->id;
    a->owner_incarnation = owner->incarnation;
    a->epoch = epoch{ctx.at.value};
    a->target = {};
    a->source = node_id{row.source()};
    a->source_epoch = epoch{row.source_epoch()};
    a->quarantined = a->parked = a->serves = false;
    touch(ctx, row, *a);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Started& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    if (!a || a->stage != stage::starting)
      continue;
    emit(ctx, proto::EVENT_KIND_PARTITION_STARTED, row, *a)
        .set_move_us(since(ctx, a->move_time_us));
    a->stage = stage::running;
    if (auto& in = *region(region_id{row.region()});
        in.settings.durable() && !a->replicas)
      a->replicas = replica_set{{a->owner},
                                {},
                                ctx.at,
                                !ctx.old.lacks_aborts && !a->source
                                    && replicas_min(in) > 1};
    a->source = {};
    a->source_epoch = {};
    a->failures = 0;
    a->failure.reset();
    a->cause.reset();
    touch(ctx, row, *a);
    stop_suspended(ctx, row);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Failed& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    if (!a || a->stage == stage::unassigned)
      continue;
    emit(ctx, proto::EVENT_KIND_PARTITION_FAILED, row, *a)
        .set_cause(row.text());
    auto failed_at = a->owner;
    auto& region = *this->region(region_id{row.region()});
    if (!row.unhosted())
      drop_replica(ctx, *a, region, failed_at); // its copy may be the cause
    unassign(*a, region);
    a->target = failed_at;
    a->failure = row.text();
    if (!row.unstarted())
      ++a->failures;
    if (cmd.quarantine_after() > 0 && a->failures >= cmd.quarantine_after()) {
      a->quarantined = true;
      emit(ctx, proto::EVENT_KIND_QUARANTINED, row, *a).set_cause(row.text());
    }
    touch(ctx, row, *a);
    start_again_if_lost(ctx, regions_.at(region.id), row.partition());
  }
  return {};
}

const assignment* shard_map::subject_of(const proto::KeepRow& row) const {
  auto* a = find({region_id{row.region()}, row.partition()});
  return a && a->epoch.value == row.epoch() && a->replicas
                 && a->replicas->changed_at.value == row.keepers().changed_at()
             ? a
             : nullptr;
}

command_result shard_map::on(apply_context& ctx, const proto::Keep& cmd) {
  for (auto& row : cmd.rows()) {
    auto* now = subject_of(row);
    if (!now)
      continue;
    partition_key key{region_id{row.region()}, row.partition()};
    auto next = from_proto(row.keepers());
    auto& region = regions_.at(key.region);
    std::sort(next.nodes.begin(), next.nodes.end());
    next.nodes.erase(std::unique(next.nodes.begin(), next.nodes.end()),
                     next.nodes.end());
    auto least = std::min(now->replicas->nodes.size(), replicas_min(region));
    if (next.nodes.size() < least)
      continue;
    auto& a = region.partitions.change(key.partition);
    next.changed_at = ctx.at;
    next.is_provisional = a.replicas->is_provisional && !row.serves()
                          && next.nodes.size() < replicas_min(region);
    a.replicas = std::move(next);
    a.version = ctx.at;
    ctx.out.partitions.push_back(key);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Park& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    if (!a || a->stage != stage::unassigned || a->is_set_aside())
      continue;
    auto& settings = region(region_id{row.region()})->settings;
    auto wants = wanted_by(settings.wants, row.partition());
    emit(ctx, proto::EVENT_KIND_PARTITION_PARKED, row, *a)
        .set_text(wants.empty() ? "only reserved nodes are there"
                                : "wants " + std::string{wants});
    a->parked = true;
    touch(ctx, row, *a);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::PlanMade& cmd) {
  auto& event = emit(ctx, proto::EVENT_KIND_PLAN_MADE);
  event.set_region(cmd.region());
  event.set_cause(cmd.cause());
  event.set_text(cmd.problem().empty()
                     ? std::to_string(cmd.moves()) + " moves, "
                           + std::to_string(cmd.assignments()) + " assignments"
                     : cmd.problem());
  return {};
}

} // namespace troupe
