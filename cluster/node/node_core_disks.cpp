// Which disks the answers of durable partitions here wait for.
#include <troupe/cluster/node/node_core.hpp>

namespace troupe {

void node_core::waits_for_disk(boot_time now, region_id region,
                               node_id keeper) {
  auto [at, is_new] = blocked_.try_emplace({region, keeper});
  auto& [event, since, last] = at->second;
  last = now;
  if (!is_new)
    return;
  since = now;
  event.set_kind(proto::EVENT_KIND_BLOCKED);
  event.set_node(config_.self.value);
  event.set_node_name(map_.name_of(config_.self));
  event.set_region(map_.region(region)->settings.name);
  event.set_to(keeper.value);
  event.set_to_name(map_.name_of(keeper));
  local_event(now, event);
}

void node_core::watch_disks(boot_time now) {
  constexpr boot_time over_after = std::chrono::seconds{2};
  std::erase_if(blocked_, [&](auto& one) {
    if (now - one.second.last < over_after)
      return false;
    auto event = one.second.told;
    event.set_kind(proto::EVENT_KIND_UNBLOCKED);
    event.set_duration_us(static_cast<std::uint64_t>(
        (one.second.last - one.second.since).count() / 1000));
    local_event(now, std::move(event));
    return true;
  });
}

} // namespace troupe
