// Tracks the regions that need a plan.
#include <troupe/cluster/coordinator/ownership_planner.hpp>

#include <algorithm>

#include <troupe/cluster/coordinator/replica_ahead.hpp>

namespace troupe {

// When the view of the region has been the same for long enough.
boot_time ownership_planner::stable_at(region_id id) const {
  auto i = work_.find(id);
  auto changed = i == work_.end() ? boot_time{0} : i->second.changed;
  return std::max(changed, view_.nodes_changed) + view_.settings.stabilisation;
}

// What a plan of the region waits for before it starts by itself; one that was
// asked for waits for room only.
std::string ownership_planner::waiting_for(boot_time now,
                                           const region_record& region,
                                           bool asked_for,
                                           const shard_map& map) const {
  auto until = stable_at(region.id);
  if (!asked_for && until > now) {
    auto tenths = (until - now + std::chrono::milliseconds{99})
                  / std::chrono::milliseconds{100};
    return "a stable view, " + std::to_string(tenths / 10) + "."
           + std::to_string(tenths % 10) + " s left";
  }
  if (auto moving = view_.under_way.count(region.id).moving; moving > 0)
    return std::to_string(moving)
           + (moving == 1 ? " move under way" : " moves under way");
  if (replicas_.prepares_move(region.id))
    return "replicas on the target nodes";
  if (auto work = work_.find(region.id);
      work != work_.end() && work->second.plan)
    for (auto& [way, partitions] : work->second.plan->moves) {
      if (partitions.empty())
        continue;
      partition_key next{region.id, partitions.front()};
      if (auto other = view_.reports.missing_link(map, next, way.second))
        return "a link between " + map.name_of(way.second) + " and "
               + map.name_of(other);
    }
  if (postponed_.any_waits(region.id))
    return "a retry of moves that gave way to waiting handlers";
  return view_.under_way.any_closed(now) && !asked_for
             ? "a retry of moves that were rolled back"
             : "";
}

void ownership_planner::drop_deleted(const shard_map& map) {
  std::erase_if(work_, [&](auto& kv) { return map.is_deleted(kv.first); });
}

void ownership_planner::drop_plans() {
  for (auto& [id, work] : work_)
    work.plan.reset();
}

// What had to wait may find room, or another way.
void ownership_planner::drop_idle_times() {
  for (auto& [id, work] : work_)
    work.idle_until = boot_time{0};
}

void ownership_planner::track_start(partition_key key, const assignment* a) {
  if (!a || a->quarantined)
    return failed_starts_.forget(key);
  auto was = view_.under_way.moving().find(key);
  if (was == view_.under_way.moving().end()
      || was->second.stage != stage::starting)
    return;
  bool yielded = a->failure && (*a->failure).ends_with(replica_ahead_suffix);
  if (a->stage == stage::running)
    failed_starts_.started(key, a->owner);
  else if (a->stage == stage::unassigned && a->failures > was->second.failures
           && !yielded) // yielding is no fault of the program
    failed_starts_.failed(key, *a);
}

void ownership_planner::track(boot_time now, partition_key key,
                              const shard_map& map) {
  auto* a = map.find(key);
  loads_.changed(key.region);
  track_start(key, a);
  if (view_.under_way.changed(now, key, a))
    work_[key.region].asked.clear();
  parking_.changed(now, key, a);
  crash_backoff_.changed(now, key, a);
  postponed_.changed(key, a);
  view_.reports.changed(key, a);
  if (!a || a->stage != stage::running)
    replicas_.partition_stopped(key);
  if (a && a->stage == stage::unassigned && !a->is_set_aside())
    work_[key.region].orphaned = true;
  // The new owner was not planned, and the last plan may have finished.
  if (a && a->has_cause(cause_kind::replica_is_ahead))
    work_[key.region].unbalanced = true;
  auto* owner = a && a->stage == stage::running ? map.node(a->owner) : nullptr;
  if (owner && owner->intent == intent::drain)
    work_[key.region].urgent = true;
  if (owner && owner->intent == intent::restart)
    next_restarts_ = boot_time{0}; // it has to stop again
}

void ownership_planner::partitions_changed(boot_time now,
                                           const troupe::applied& what,
                                           const shard_map& map) {
  for (auto key : what.partitions) {
    track(now, key, map);
    auto* a = map.find(key);
    auto& work = work_[key.region];
    if (!a || !a->epoch) // cut off, and perhaps new again in the same entry
      work.cut = now;
    if (work.plan && !follows(*work.plan, key, map))
      work.plan.reset();
  }
  if (what.nodes || !what.regions.empty())
    drop_plans();
  for (auto id : what.regions) {
    loads_.changed(id);
    if (map.is_deleted(id))
      balancer_.forget(id);
    auto& work = work_[id];
    work.changed = now;
    work.unbalanced = work.orphaned = true;
  }
  if (!what.regions.empty()) {
    parking_.look_again();
    drop_deleted(map);
  }
  for (auto id : what.lost)
    failed_starts_.lost(id);
  if (!what.nodes)
    return;
  wake();
  for (auto& [id, region] : map.regions())
    work_[id].unbalanced = work_[id].orphaned = true;
}

void ownership_planner::restart(boot_time now, const shard_map& map) {
  loads_ = {};
  drop_deleted(map);
  for (auto& [id, region] : map.regions()) {
    auto& work = work_[id];
    work.changed = now;
    work.cut = now;
    work.unbalanced = true;
    work.orphaned = false;
    work.idle_until = boot_time{0};
    work.plan.reset();
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      track(now, {id, p}, map);
      work.orphaned = work.orphaned || region.partitions[p].parked;
    }
  }
  wake();
}

// A plan that is under way runs to its end first.
void ownership_planner::load_reported(boot_time now, const shard_map& map) {
  if (!balancer_.is_due(now))
    return;
  for (auto& [id, region] : map.regions())
    if (region.settings.strategy == "load" && !work_[id].plan)
      work_[id].plan_anew();
}

void ownership_planner::proposal_failed(const proto::MapEntry& entry) {
  for (auto& command : entry.commands()) {
    for (auto& row : command.assign().rows())
      work_[region_id{row.region()}].orphaned = true;
    for (auto& row : command.pause().rows())
      work_[region_id{row.region()}].unbalanced = true;
  }
  drop_idle_times();
  drop_plans();
}

void ownership_planner::replan(region_id id, std::optional<boot_time> changed) {
  auto found = work_.find(id);
  if (found == work_.end())
    return;
  found->second.changed = changed.value_or(found->second.changed);
  found->second.plan_anew();
}

void ownership_planner::rebalance(region_id id, const std::string& cause) {
  auto& work = work_[id];
  work.urgent = true;
  work.asked = cause;
  work.idle_until = boot_time{0};
  work.plan.reset();
}

void ownership_planner::hurry(const shard_map& map) {
  for (auto& [id, region] : map.regions())
    work_[id].urgent = true;
}

bool ownership_planner::has_work() const {
  return !view_.under_way.moving().empty()
         || std::ranges::any_of(work_, [](auto& kv) {
              auto& work = kv.second;
              return work.is_open() || !work.asked.empty() || work.plan;
            });
}

} // namespace troupe
