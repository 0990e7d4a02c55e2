#include <troupe/cluster/node/partition_watch.hpp>

#include <array>

namespace troupe {

// A handler that does not return cannot be ended; the event names it. What
// then comes is the region's choice: the leader knows of `wait` and `fence`,
// `exit` is done here. [L6]
void partition_watch::watch_handlers(boot_time now) {
  node_.host.give_up_states(now, node_.settings().move_step);
  auto closed = std::max(std::exchange(handlers_watched_, now),
                         node_.lease.end() - node_.settings().handler_budget);
  if (closed < now)
    node_.host.had_no_lease(now, now - closed);
  auto limit = node_.settings().stop_deadline + node_.settings().move_step;
  for (auto& one : node_.host.overruns(now, limit)) {
    auto* region = node_.map.region(one.key.region);
    auto policy = region ? region->settings.overrun : overrun_policy::wait;
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_OVERRUN);
    event.set_node(node_.self().value);
    event.set_node_name(node_.map.name_of(node_.self()));
    event.set_region(region ? region->settings.name : "");
    event.set_has_partition(true);
    event.set_partition(one.key.partition);
    event.set_epoch(one.epoch.value);
    event.set_cause(std::string{to_string(policy)});
    event.set_duration_us(
        static_cast<std::uint64_t>((now - one.since).count() / 1000));
    event.set_text(std::string{"a handler has not returned since the partition "
                               "was told to "}
                   + (one.starts ? "start" : "stop"));
    auto name = event.region() + "/" + std::to_string(one.key.partition);
    node_.local_event(now, std::move(event));
    if (policy == overrun_policy::exit)
      node_.emit(stop_process{{errc::overrun,
                               "partition " + name + " does not "
                                   + (one.starts ? "start" : "stop")
                                   + ": its handler has not returned",
                               "look for a blocking call in the handler"}});
  }
}

void partition_watch::tell_degraded(boot_time now, region_id id,
                                    proto::EventKind kind, const char* cause) {
  auto& one = degraded_.at(id);
  proto::Event event;
  event.set_kind(kind);
  event.set_node(node_.self().value);
  event.set_node_name(node_.map.name_of(node_.self()));
  event.set_region(one.region);
  event.set_cause(cause);
  event.set_duration_us(
      static_cast<std::uint64_t>((now - one.since).count() / 1000));
  node_.local_event(now, std::move(event));
}

// Regions that run on without a lease: said when it begins, again when it has
// lasted, and when it is over.
void partition_watch::watch_lease(boot_time now) {
  constexpr std::array<std::pair<boot_time, const char*>, 3> alerts{{
      {boot_time{0}, "notice"},
      {std::chrono::seconds{10}, "warning"},
      {std::chrono::minutes{1}, "critical"},
  }};
  bool over = node_.lease.end() != boot_time{0} && now >= node_.lease.end();
  auto runs_on = [&](const region_record& region) {
    return over && region.settings.keep_running
           && std::any_of(region.partitions.begin(), region.partitions.end(),
                          [&](auto& a) {
                            return a.owner == node_.self()
                                   && a.owner_incarnation
                                          == node_.config.started;
                          });
  };
  if (!over && degraded_.empty())
    return;
  for (auto& [id, region] : node_.map.regions()) {
    auto i = degraded_.find(id);
    if (!runs_on(region)) {
      if (i == degraded_.end())
        continue;
      tell_degraded(now, id, proto::EVENT_KIND_RESTORED,
                    over ? "taken away" : "lease again");
      degraded_.erase(i);
      continue;
    }
    if (i == degraded_.end())
      i = degraded_
              .emplace(id, degradation{node_.lease.end(), region.settings.name})
              .first;
    auto& one = i->second;
    if (one.alerts < alerts.size()
        && now - one.since >= alerts[one.alerts].first)
      tell_degraded(now, id, proto::EVENT_KIND_DEGRADED,
                    alerts[one.alerts++].second);
  }
}

void partition_watch::forget_deleted(boot_time now) {
  std::erase_if(degraded_, [&](auto& kv) {
    if (node_.map.is_deleted(kv.first))
      tell_degraded(now, kv.first, proto::EVENT_KIND_RESTORED, "taken away");
    return node_.map.is_deleted(kv.first);
  });
}

} // namespace troupe
