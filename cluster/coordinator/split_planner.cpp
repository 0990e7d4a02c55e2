#include <troupe/cluster/coordinator/split_planner.hpp>

#include <algorithm>

namespace troupe {

// The count doubles, because only then are all partitions equally large.
void split_planner::add_target(entry_builder& b,
                               const region_record& region) const {
  auto layout = region.layout();
  if (layout.count >= region.settings.grows_to || !view_.is_settled(b.now))
    return;
  auto hosts = static_cast<std::uint32_t>(
      std::ranges::count_if(region.hosts, [&](node_id id) {
        auto* node = b.map.node(id);
        return node && node->available() && shard_map::can_host(region, *node);
      }));
  auto bytes = view_.load.stored_bytes(b.now, region.id);
  auto mean_bytes = bytes / layout.count;
  // An empty region stays as it is, so that a backup can be restored into it.
  bool lacks_partitions =
      bytes > 0 && layout.count < partitions_per_host * hosts;
  if (!lacks_partitions && mean_bytes <= partition_bytes_max)
    return;
  auto& command = *b.add().mutable_configure_region();
  command.set_region(region.settings.name);
  command.set_expected_version(region.version.value);
  command.set_partitions(
      std::min(2 * layout.round_modulus(), region.settings.grows_to));
  command.set_cause(lacks_partitions
                        ? "growth: " + std::to_string(hosts) + " nodes"
                        : "growth: " + std::to_string(mean_bytes >> 20)
                              + " MiB per partition");
}

// A split needs space for a copy, and would delay a node that is stopping.
void split_planner::add_begin(entry_builder& b,
                              const region_record& region) const {
  auto& growth = region.growth;
  auto& parent = region.partitions[growth.parent()];
  auto* owner = b.map.node(parent.owner);
  if (parent.stage != stage::running || !owner || owner->intent != intent::none
      || view_.reports.is_exhausted(owner->id, region)
      || !b.claim({region.id, growth.parent()}))
    return;
  auto& command = *b.add().mutable_split();
  command.set_step(proto::Split::BEGIN);
  command.set_region(region.id.value);
  command.set_child(growth.child());
  command.set_epoch(parent.epoch.value);
}

void split_planner::add_splits(entry_builder& b) {
  if (b.now < next_check_)
    return;
  next_check_ = b.now + std::chrono::milliseconds{500};
  for (auto& [id, region] : b.map.regions()) {
    if (!region.settings.entities || region.growth.is_splitting())
      continue;
    if (region.layout().count < region.growth.target)
      add_begin(b, region);
    else
      add_target(b, region);
  }
}

} // namespace troupe
