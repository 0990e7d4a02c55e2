// A restore suspends whole regions, and starts all their partitions from the
// installed snapshots with one command, so none runs beside an empty one.
#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

template <class F>
static void each_partition_row(const region_record& region, F use) {
  proto::PartitionRow row;
  row.set_region(region.id.value);
  for (partition_id p = 0; p < region.partitions.size(); ++p) {
    row.set_partition(p);
    row.set_epoch(region.partitions[p].epoch.value);
    use(row);
  }
}

failure shard_map::check_restore(const proto::Restore& cmd) const {
  if (cmd.phase() != proto::Restore::BEGIN && cmd.epoch() < restore_began_)
    return {errc::conflict, "another restore has begun", {}};
  for (auto& one : cmd.absent())
    if (auto settings = from_proto(one);
        !settings.durable() || settings.partitions == 0
        || settings.partitions > partitions_max)
      return {errc::conflict, "a region of the backup has invalid options", {}};
  for (auto& target : cmd.targets()) {
    auto* found = region(region_id{target.region()});
    if (!found || !found->settings.durable())
      return {
          errc::unknown_region, "a region of the restore does not exist", {}};
    if (target.has_growth()
        && !(found->settings.entities && from_proto(target.growth())))
      return {errc::conflict,
              "region " + found->settings.name
                  + " has no entities, or its "
                    "partition counts are invalid",
              "start the program that the backup was taken from"};
    int p = 0;
    for (auto& a : found->partitions) {
      bool is_ready = true;
      if (cmd.phase() == proto::Restore::BEGIN)
        is_ready = a.awaits_restore() || (!a.is_suspended() && !a.quarantined);
      else if (cmd.phase() == proto::Restore::RESIZE)
        is_ready = a.awaits_restore() && a.quarantined;
      else if (cmd.phase() == proto::Restore::FINISH)
        is_ready = a.awaits_restore() && a.quarantined
                   && a.epoch.value < cmd.epoch() && p < target.nodes_size()
                   && is_up(node_id{target.nodes(p)});
      if (!is_ready)
        return {errc::conflict,
                "partition " + std::to_string(p) + " of region "
                    + found->settings.name
                    + " or its node is not ready for the restore",
                "check troupectl health, then run the restore again"};
      ++p;
    }
  }
  return {};
}

void shard_map::suspend_for_restore(apply_context& ctx,
                                    const region_record& region) {
  each_partition_row(region, [&](auto& row) {
    if (find_row(row)->awaits_restore())
      return;
    suspend(ctx, row, assignment::restore_reason);
    stop_suspended(ctx, row);
  });
}

void shard_map::start_restored(apply_context& ctx, const proto::Restore& cmd) {
  proto::Assign assign;
  assign.set_cause("restored");
  for (auto& target : cmd.targets())
    each_partition_row(*region(region_id{target.region()}), [&](auto& row) {
      auto node = target.nodes(static_cast<int>(row.partition()));
      auto& a = *find_row(row);
      a.containment.reset();
      a.replicas = replica_set{{node_id{node}}, {}, ctx.at};
      if (!ctx.old.starts_unhosted
          && region(region_id{target.region()})->hosts.empty()) {
        // As if its owner had stopped. A later host starts from this replica.
        a.quarantined = false;
        a.epoch = a.source_epoch = epoch{cmd.epoch()};
        return touch(ctx, row, a);
      }
      auto& start = *assign.add_rows() = row;
      start.set_node(node);
      start.set_source(node);
      start.set_source_epoch(cmd.epoch());
    });
  on(ctx, assign);
  restored_ = true;
}

command_result shard_map::on(apply_context& ctx, const proto::Restore& cmd) {
  if (auto why = check_restore(cmd))
    return {why, {}, {}};
  if (cmd.phase() == proto::Restore::BEGIN) {
    restore_began_ = ctx.at.value;
    for (auto& target : cmd.targets())
      suspend_for_restore(ctx, *region(region_id{target.region()}));
    for (auto& one : cmd.absent())
      if (!region(one.name())) {
        auto& added = add_region(ctx, from_proto(one));
        ctx.out.regions.push_back(added.id);
        suspend_for_restore(ctx, added);
      }
    return {};
  }
  if (cmd.phase() == proto::Restore::RESIZE) {
    for (auto& target : cmd.targets())
      if (auto growth = from_proto(target.growth())) {
        auto& region = regions_.at(region_id{target.region()});
        // The program may ask for more partitions than the backup has.
        growth->target = std::max(growth->target, region.growth.target);
        set_growth(ctx, region, *growth);
        suspend_for_restore(ctx, region);
      }
    return {};
  }
  if (cmd.phase() == proto::Restore::FINISH) {
    for (auto& name : cmd.deleted_regions())
      note_deleted(name);
    start_restored(ctx, cmd);
  }
  for (auto& [id, other] : regions_) // also those that the backup lacks
    each_partition_row(other, [&](auto& row) {
      if (find_row(row)->awaits_restore())
        resume(ctx, row, "the restore has ended");
    });
  return {};
}

} // namespace troupe
