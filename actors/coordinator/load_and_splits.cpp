// Carries measurements and the progress of splits between partitions and the
// leader.
#include <troupe/actors/coordinator/coordinator_actor.hpp>

#include <utility>

namespace troupe {

void coordinator_actor::report_load() {
  auto runs = [this](partition_key key) { return bool{actors_.get(key)}; };
  auto logged_bytes = [this](partition_key key) {
    auto* region = core_->map().region(key.region);
    return region && region->settings.durable() ? disk_.store().bytes(key) : 0;
  };
  if (auto load = plane_.meter().report({runs, logged_bytes}))
    core_->facts().load = std::move(*load);
}

// The last partition is the child of the current or the previous split.
void coordinator_actor::wake_splitting(const region_record& region) {
  auto& growth = region.growth;
  for (auto p : {growth.parent(), growth.partitions() - 1})
    if (auto actor = actors_.get({region.id, p}))
      caf::anon_send(actor, caf::flush_atom::value);
}

void coordinator_actor::advance_split(const partition_report& ready) {
  proto::CommandRequest request;
  auto& split = *request.mutable_map()->mutable_split();
  split.set_step(ready.growth.phase == split_phase::copying
                     ? proto::Split::SWITCH
                     : proto::Split::FINISH);
  split.set_region(ready.key.region.value);
  split.set_child(ready.growth.child());
  split.set_epoch(ready.epoch.value);
  split.set_attempt(ready.growth.attempt);
  command(std::move(request), [](auto&) {}); // the parent repeats its report
}

} // namespace troupe
