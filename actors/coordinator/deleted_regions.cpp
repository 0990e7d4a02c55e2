// What a node does about regions that were deleted.
#include <troupe/actors/coordinator/coordinator_actor.hpp>
#include <troupe/actors/partition/partition_runtime.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

void coordinator_actor::region_deleted(region_id id) {
  standbys_.clear(id);
  for (auto& [key, open] : ordered_)
    if (key.region == id)
      maker_.cancel(key, {});
  std::vector<partition_key> waiting;
  for (auto& [key, actor] : failed_)
    if (key.region == id)
      waiting.push_back(key);
  for (auto key : waiting)
    abandon_failed(key);
  plane_.region_deleted(id);
  for (auto& [name, here] : hosted_) // it is about to make that one again
    if (core_->map().region(name) == nullptr)
      plane_.region(name, here.settings.partitions);
  ports_.region_deleted(id);
  states_dropped_ = false;
}

// Before the join the map may be outdated, and the region may exist again.
// States are dropped only once, because without a free descriptor the raft log
// would wait.
void coordinator_actor::drop_deleted_states() {
  if (!core_->joined())
    return;
  plane_.regions().set_deleted_names(core_->map().deleted_names());
  if (!core_->map().has_deleted() || std::exchange(states_dropped_, true))
    return;
  std::vector<std::string> names;
  for (auto& [id, region] : core_->map().regions())
    names.push_back(region.settings.name);
  disk_.drop_states_except(std::move(names));
}

// A region that is made again has the slots of the one before, where an actor
// of a node that was cut off may not have ended yet.
bool coordinator_actor::has_forerunner(partition_key key) {
  auto& map = core_->map();
  for (region_id id{1}; map.has_deleted() && id < key.region; ++id.value) {
    auto old = actors_.get({id, key.partition});
    auto open = ordered_.find({id, key.partition});
    if ((old
         && partition_runtime::of(old).region().name == region_name(key.region))
        || (open != ordered_.end()
            && open->second.region->name == region_name(key.region)))
      return true;
  }
  return false;
}

} // namespace troupe
