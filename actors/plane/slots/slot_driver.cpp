#include <troupe/actors/plane/slots/slot_driver.hpp>

#include <algorithm>

#include <troupe/actors/plane/slots/slot_env.hpp>

namespace troupe {

void slot_driver::send_fence(node_id to, frame_kind kind, partition_key key,
                             const fence& f) {
  proto::Fences out;
  out.set_asked_by(f.asked_by.value);
  auto& row = *out.add_rows();
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(f.epoch.value);
  node.send(to, kind, link::frame_class::reserved, order_of(key), out);
}

void slot_driver::note_lost(const lost_stream& lost) {
  std::lock_guard guard{mutex_};
  lost_.push_back(lost);
}

auto slot_driver::take_lost() -> std::vector<lost_stream> {
  std::lock_guard guard{mutex_};
  return std::exchange(lost_, {});
}

void slot_driver::tick(boot_time now) {
  each_active([&](slot& at, slot_env& e) {
    at.core.expire(now, node.cfg().settings.fence_deadline, e);
    if (node.stops().blocks(at.core.out().known(), e.self()))
      at.core.drop_held_if(
          [](const envelope& x) { return x.limit.began != boot_time{0}; },
          errc::stopping, e);
    if (!at.core.out().waits()) {
      std::lock_guard guard{mutex_};
      active_.erase({&e.region, e.p});
    }
  });
}

bool slot_driver::is_idle() {
  std::lock_guard guard{mutex_};
  return active_.empty();
}

// A little early, so that the caller gets `expired` before its own timeout.
boot_time slot_driver::hold_deadline(const envelope& message) const {
  auto& settings = node.cfg().settings;
  if (!message.limit)
    return node.now() + settings.held_message;
  return message.limit.deadline
         - std::min<boot_time>(2 * settings.tick, message.limit.span() / 2);
}

void slot_driver::note_active(region_plane& region, partition_id p) {
  bool first;
  {
    std::lock_guard guard{mutex_};
    first = active_.empty();
    active_.emplace(&region, p);
  }
  if (first)
    node.listener().plane_wakes();
}

// Call under the slot's lock whenever messages may have been returned.
void slot_driver::note_held(region_plane& region, partition_id p, slot_env& e) {
  if (node.is_stopped())
    e.at.core.stop(e);
  else if (e.at.core.out().held() > 0)
    note_active(region, p);
}

void slot_driver::drop_held(region_plane& region, errc why) {
  for (partition_id p = 0; p < region.slots.size(); ++p) {
    slot_access access{*this, region, p, region.slots[p]};
    region.slots[p].core.drop_held(why, access.here);
  }
}

} // namespace troupe
