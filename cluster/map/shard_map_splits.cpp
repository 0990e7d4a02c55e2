// The map decides when a split's keys change partitions. The parent's actor
// moves the data; see cluster/entity/README.md.
#include <troupe/cluster/map/apply_context.hpp>

namespace troupe {

void shard_map::set_growth(apply_context& ctx, region_record& region,
                           region_growth next) {
  auto before = region.settings.partitions;
  auto after = next.partitions();
  region.growth = next;
  region.settings.partitions = after;
  if (region.announced)
    region.announced->partitions = after;
  region.partitions.resize(after, ctx.at);
  for (auto p = std::min(before, after); p < std::max(before, after); ++p)
    ctx.out.partitions.push_back({region.id, p});
  ctx.out.regions.push_back(region.id);
}

// The child inherits the parent's weight and required label.
void shard_map::begin_split(apply_context& ctx, region_record& region) {
  auto next = region.growth;
  next.phase = split_phase::copying;
  set_growth(ctx, region, next);
  auto child = next.child();
  auto weight = region.partitions[next.parent()].weight;
  region.partitions.change(child).weight = weight;
  auto& wants = region.settings.wants;
  if (std::string label{wanted_by(wants, next.parent())}; !label.empty()) {
    if (wants.back().label == label && wants.back().of.last + 1 == child)
      wants.back().of.last = child;
    else
      wants.push_back({{child, child}, label});
  }
}

void shard_map::note_lost_copy(apply_context& ctx,
                               const proto::PartitionRow& start) {
  auto& region = regions_.at(region_id{start.region()});
  auto next = region.growth;
  if (!next.is_splitting() || start.partition() != next.child())
    return;
  ++next.attempt;
  set_growth(ctx, region, next);
}

command_result shard_map::on(apply_context& ctx, const proto::Split& cmd) {
  auto found = regions_.find(region_id{cmd.region()});
  if (found == regions_.end() || !found->second.settings.entities)
    return {};
  auto& region = found->second;
  auto next = region.growth;
  auto parent = region.partitions[next.parent()];
  if (cmd.child() != next.child() || cmd.attempt() != next.attempt
      || static_cast<int>(cmd.step()) != static_cast<int>(next.phase)
      || cmd.epoch() != parent.epoch.value || parent.stage != stage::running
      || next.child() >= next.target)
    return {}; // the command is late
  proto::PartitionRow row;
  row.set_region(cmd.region());
  row.set_partition(next.parent());
  auto text = "into partition " + std::to_string(next.child());
  auto tell = [&](proto::EventKind kind) {
    auto& event = emit(ctx, kind, row, parent);
    event.set_duration_us(0);
    event.set_cause("split");
    event.set_text(text);
  };
  if (next.phase == split_phase::none) {
    begin_split(ctx, region);
    tell(proto::EVENT_KIND_SPLIT_BEGAN);
  } else if (next.phase == split_phase::copying) {
    // Messages that crash the process stay blocked in their new partition.
    if (parent.containment) {
      auto& child = region.partitions.change(next.child());
      child.containment.own().crashes = parent.containment->crashes;
      child.version = ctx.at;
      ctx.out.partitions.push_back({region.id, next.child()});
    }
    next.phase = split_phase::switching;
    ++next.layout.count;
    set_growth(ctx, region, next);
    tell(proto::EVENT_KIND_SPLIT_PAUSED);
  } else {
    set_growth(ctx, region, {next.layout, next.target});
    text += "; " + std::to_string(next.layout.count) + " of "
            + std::to_string(next.target) + " partitions";
    tell(proto::EVENT_KIND_SPLIT_FINISHED);
  }
  return {};
}

} // namespace troupe
