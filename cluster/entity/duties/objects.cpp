// Stores large snapshots, erases what they replace, and drops idle objects.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

duty write_snapshots(host_parts& host) {
  auto* objects = host.context.objects.get();
  return {[=] {
            return objects && objects->has_pages_to_write() ? duty::time{}
                                                            : duty::never;
          },
          [=, &host] {
            objects->keep_only(host.context.own());
            if (objects->has_pages_to_write())
              objects->write_pages();
            return false;
          },
          [=] { return !objects || objects->is_idle(); }};
}

duty sweep_objects(host_parts& host) {
  auto time_to_work = [&]() -> duty::time {
    auto at = host.context.object_records.sweep_time();
    if (!at)
      return duty::never;
    return std::min<uptime>(*at - host.data.running, std::chrono::minutes{1});
  };
  return {time_to_work,
          [=, &host] {
            host.context.object_records.sweep(host.context.own());
            return time_to_work() <= duty::time{};
          },
          [=] { return time_to_work() > duty::time{}; }};
}

duty evict_idle_objects(host_parts& host) {
  auto time_to_work = [&]() -> duty::time {
    auto& objects = host.context.objects;
    if (!objects || objects->cache().size() == 0)
      return duty::never;
    auto now = host.context.now.steady;
    return objects->oldest_use().value_or(now) + object_idle_time - now;
  };
  return {time_to_work, [=, &host] {
            host.context.objects->evict_oldest();
            return time_to_work() <= duty::time{};
          }};
}

duty expire_exports(host_parts& host) {
  auto due = std::make_shared<duty::time>();
  auto& now = host.context.now.steady;
  return {[&, due] {
            return host.transfers && host.transfers->has_exports()
                       ? *due - now
                       : duty::never;
          },
          [&, due] {
            *due = now + std::chrono::seconds{5};
            host.transfers->expire();
            return false;
          }};
}

} // namespace troupe::entities
