#include <troupe/runtime/node/disk/regions_file_writer.hpp>

#include <algorithm>

#include <troupe/cluster/map/region_list.hpp>
#include <troupe/runtime/log/regions_file.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

void regions_file_writer::update() {
  auto state = map_.state();
  if (state.region_changes == written_changes_)
    return;
  auto before = disk::load_regions(lock_, who_);
  if (before && state.version.value < before->index())
    return; // a starting node replays older maps
  auto all = map_.regions();
  auto is_durable = [](auto& one) { return one.settings.durable(); };
  disk::result<void> stored;
  if (before || std::ranges::any_of(all, is_durable))
    stored = disk::store_regions(
        lock_, who_,
        region_list(all, state.version, state.next_region, state.level));
  if (stored)
    written_changes_ = state.region_changes;
  else if (!is_failing_)
    logger().warn("{}: continuing without a backup list of its regions: {}",
                  who_.name, stored.error().cause());
  is_failing_ = !stored;
}

} // namespace troupe
