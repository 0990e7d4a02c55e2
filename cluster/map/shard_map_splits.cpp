// The map decides when a split's keys change partitions. The parent's actor
// moves the data; see cluster/entity/README.md.
#include <troupe/cluster/map/apply_context.hpp>

namespace troupe {

static proto::PartitionRow row_for(const region_record& region,
                                   partition_id p) {
  proto::PartitionRow row;
  row.set_region(region.id.value);
  row.set_partition(p);
  row.set_epoch(region.partitions[p].epoch.value);
  return row;
}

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
  if (region.growth.is_splitting()
      && start.partition() == region.growth.child())
    restart_copy(ctx, region, "the new partition starts empty");
}

void shard_map::restart_copy(apply_context& ctx, region_record& region,
                             const char* reason) {
  auto next = region.growth;
  ++next.attempt;
  set_growth(ctx, region, next);
  if (ctx.old.lacks_aborts || next.phase != split_phase::copying)
    return;
  auto& event =
      emit(ctx, proto::EVENT_KIND_SPLIT_ABORTED, row_for(region, next.parent()),
           region.partitions[next.parent()]);
  event.set_duration_us(0);
  event.set_cause("split");
  event.set_text(reason);
}

// The next owner starts empty.
void shard_map::start_again(apply_context& ctx, region_record& region,
                            partition_id p) {
  auto& a = region.partitions.change(p);
  a.replicas.reset();
  a.source = {};
  a.source_epoch = {};
  a.quarantined = false;
  a.version = ctx.at;
  ctx.out.partitions.push_back({region.id, p});
}

// A partition that has never served does not wait for its replicas.
// [INV-KEEP-18]
void shard_map::start_again_if_lost(apply_context& ctx, region_record& region,
                                    partition_id p) {
  auto& a = region.partitions[p];
  if (a.stage != stage::unassigned || ctx.old.lacks_aborts || !a.replicas
      || a.is_suspended())
    return;
  bool is_child =
      region.growth.phase == split_phase::copying && p == region.growth.child();
  if ((is_child || a.replicas->is_provisional)
      && std::ranges::none_of(a.replicas->nodes,
                              [this](auto id) { return is_up(id); }))
    start_again(ctx, region, p);
}

// A running child erases its copy when the parent begins again.
command_result shard_map::abort_split(apply_context& ctx,
                                      const std::string& region_name) {
  auto* found = region(region_name);
  if (!found)
    return {{errc::unknown_region, "there is no such region",
             "list the regions with 'troupectl regions'"},
            {},
            {}};
  if (found->growth.phase != split_phase::copying)
    return {{errc::conflict, "no split of this region is copying",
             "a split that has switched its keys can only finish"},
            {},
            {}};
  auto& region = regions_.at(found->id);
  restart_copy(ctx, region, "an operator has aborted it");
  auto p = region.growth.child();
  auto& child = region.partitions[p];
  if (child.stage == stage::unassigned && !child.is_suspended())
    start_again(ctx, region, p);
  else if (child.stage == stage::running)
    for (auto id : child.replicas ? child.replicas->nodes : region.hosts)
      if (auto* other = node(id); id != child.owner && other
                                  && other->available()
                                  && can_take(region, p, *other)) {
        proto::Pause move;
        move.set_cause("split aborted");
        (*move.add_rows() = row_for(region, p)).set_node(id.value);
        return on(ctx, move);
      }
  return {};
}

// The moving keys must not end up on fewer disks than they need. [INV-SPLIT-8]
bool shard_map::is_child_ready(const region_record& region) const {
  auto& child = region.partitions[region.growth.child()];
  auto& parents = region.partitions[region.growth.parent()].replicas;
  if (child.stage != stage::running || !child.replicas || !parents)
    return child.stage == stage::running;
  return std::cmp_greater_equal(
      std::ranges::count_if(child.replicas->nodes,
                            [this](auto id) { return is_up(id); }),
      std::min(replicas_min(region), parents->nodes.size()));
}

command_result shard_map::on(apply_context& ctx, const proto::Split& cmd) {
  if (cmd.step() == proto::Split::ABORT)
    return abort_split(ctx, cmd.region_name());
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
  if (next.phase == split_phase::copying && !ctx.old.lacks_aborts
      && !is_child_ready(region))
    return {}; // the parent asks again
  auto row = row_for(region, next.parent());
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
