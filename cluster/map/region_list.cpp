#include <troupe/cluster/map/region_list.hpp>

#include <troupe/cluster/map/codec.hpp>

namespace troupe {

proto::MapSnapshot region_list(const std::vector<region_record>& regions,
                               log_index version, region_id next,
                               std::uint32_t level) {
  proto::MapSnapshot out;
  out.set_level(level);
  out.set_index(version.value);
  out.set_next_region(next.value);
  out.set_next_event(1);
  for (const auto& region : regions)
    if (region.id < next)
      to_proto(region, *out.add_regions());
  return out;
}

std::optional<shard_map> map_of_regions(proto::MapSnapshot list,
                                        const node_record& node) {
  to_proto(node, *list.add_nodes());
  for (auto& region : *list.mutable_regions()) {
    assignment blank;
    if (region.settings().durability() != 0)
      blank.epoch = blank.source_epoch = epoch{1};
    for (partition_id p = 0; p < region.settings().partitions(); ++p)
      to_proto(blank, *region.add_partitions());
  }
  shard_map out;
  return out.restore(list) ? std::optional{std::move(out)} : std::nullopt;
}

} // namespace troupe
