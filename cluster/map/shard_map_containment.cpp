// Crash reports and suspended partitions. [INV-MAP-8]
#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

failure shard_map::name_row(const std::string& region, partition_id p,
                            proto::PartitionRow& row) const {
  auto* named = this->region(region);
  if (!named)
    return {errc::unknown_region, "no region '" + region + "'",
            "list the regions with 'troupectl regions'"};
  if (p >= named->partitions.size())
    return {errc::partition_out_of_range,
            "there is no partition " + std::to_string(p),
            "partitions are numbered from 0"};
  row.set_region(named->id.value);
  row.set_partition(p);
  row.set_epoch(named->partitions[p].epoch.value);
  return {};
}

void shard_map::suspend(apply_context& ctx, const proto::PartitionRow& row,
                        std::string reason) {
  auto& a = *find_row(row);
  TROUPE_ASSERT(!a.quarantined, "a resume would end the quarantine of {}",
                row.partition());
  emit(ctx, proto::EVENT_KIND_PARTITION_SUSPENDED, row, a).set_cause(reason);
  a.containment.own().suspension = std::move(reason);
  a.quarantined = a.stage == stage::unassigned;
  a.parked = false;
  touch(ctx, row, a);
}

// As for a restart, the owner saves the state on its own disk. A partition that
// is moving stops when it has started.
void shard_map::stop_suspended(apply_context& ctx,
                               const proto::PartitionRow& row) {
  auto& a = *find_row(row);
  if (!a.is_suspended() || a.stage != stage::running)
    return;
  proto::Pause pause;
  pause.set_cause(stored_text(cause_kind::suspended));
  (*pause.add_rows() = row).set_node(a.owner.value);
  on(ctx, pause);
}

command_result shard_map::resume(apply_context& ctx,
                                 const proto::PartitionRow& row,
                                 const std::string& cause) {
  auto& a = *find_row(row);
  if (!a.containment)
    return {};
  if (a.is_suspended() && a.quarantined) {
    auto* holder = a.replicas ? nullptr : node(a.source);
    if (holder && holder->liveness != liveness::up)
      return refuse(
          errc::conflict,
          "the partition's state is on " + holder->name + ", which is not up",
          "start that node, or discard the state with a move and --empty");
    a.quarantined = false;
  }
  a.containment.reset();
  emit(ctx, proto::EVENT_KIND_PARTITION_RESUMED, row, a).set_cause(cause);
  touch(ctx, row, a);
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Suspend& cmd) {
  proto::PartitionRow row;
  if (auto why = name_row(cmd.region(), cmd.partition(), row))
    return {why, {}, {}};
  if (find_row(row)->awaits_restore())
    return refuse(errc::conflict,
                  "the partition awaits the restore of a backup",
                  "run: troupectl backup restore DIR");
  if (cmd.resume())
    return resume(ctx, row, cmd.cause());
  auto& a = *find_row(row);
  if (a.is_suspended())
    return {};
  if (a.quarantined)
    return refuse(errc::conflict, "the partition is already quarantined",
                  "it stays stopped until: troupectl retry " + cmd.region());
  suspend(ctx, row, cmd.cause());
  stop_suspended(ctx, row);
  return {};
}

command_result shard_map::on(apply_context& ctx, const proto::Suspended& cmd) {
  for (auto& row : cmd.rows()) {
    auto* a = find_row(row);
    if (!a || !a->is_suspended() || !a->awaits_restart())
      continue;
    auto holder = a->owner;
    unassign(*a, *region(region_id{row.region()}));
    a->source = holder;
    touch(ctx, row, *a);
  }
  return {};
}

command_result shard_map::on(apply_context& ctx,
                             const proto::ReportCrash& cmd) {
  proto::PartitionRow row;
  if (auto why = name_row(cmd.region(), cmd.partition(), row))
    return {why, {}, {}};
  auto& a = *find_row(row);
  auto crash = from_proto(cmd.crash());
  crash.time_us = ctx.time_us;
  if (!a.containment.own().add(crash))
    return {};
  auto& event = emit(ctx, proto::EVENT_KIND_PARTITION_CRASHED, row, a);
  event.set_node(crash.node.value);
  event.set_node_name(name_of(crash.node));
  event.set_cause(a.containment->blocks(crash.message) ? "blocked" : "");
  event.set_text(crash.text);
  touch(ctx, row, a);
  auto count = a.containment->crashes.size();
  if (count < cmd.suspend_after() || a.is_suspended() || a.quarantined)
    return {};
  suspend(ctx, row,
          "its code has crashed " + std::to_string(count) + " processes, last "
              + name_of(crash.node) + " with " + crash.text);
  // A dying owner saves nothing, and must not be awaited as if it restarted.
  if (a.owner != crash.node || a.owner_incarnation != crash.incarnation)
    stop_suspended(ctx, row);
  return {};
}

} // namespace troupe
