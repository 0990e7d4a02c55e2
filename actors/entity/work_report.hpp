#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include <troupe/actors/plane/meters/region_meter.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/objects/object_keeper.hpp>

namespace troupe::entities {

/// Adds one partition's share to the measurements of its region. It writes to
/// shared memory only for values that have changed.
class work_report {
public:
  work_report(region_meter& meter, const entity_type& type) : meter_(meter) {
    for (auto& one : type.methods)
      types_.push_back(&meter.by_type.of(one.request_type));
  }

  /// After each step.
  void update(store& data, const object_keeper* objects) {
    auto counts = std::exchange(data.counts(), {});
    std::uint64_t handlers = 0;
    for (std::size_t i = 0; i < counts.runs.size(); ++i) {
      if (i < types_.size())
        add(types_[i]->runs, counts.runs[i]);
      handlers += std::exchange(counts.runs[i], 0);
    }
    data.counts().runs = std::move(counts.runs); // with its memory
    meter_.entity_handlers.add(handlers);
    meter_.cache_hits.add(counts.cache_hits);
    add(meter_.cache_misses, counts.cache_misses);
    add(meter_.timers, counts.timers);
    add(meter_.late_timers, counts.late_timers);
    add(meter_.object_loads, counts.object_loads);
    add(meter_.object_rebuilds, counts.object_rebuilds);
    add(meter_.object_snapshots, counts.object_snapshots);
    add(meter_.hold_wait_ns, counts.hold_wait.count());
    auto& window = data.window();
    auto& queues = data.queues();
    auto all = queues.total_of();
    auto inbox = queues.total_of(queue_kind::inbox).items
                 + queues.total_of(queue_kind::calls).items;
    auto timers = queues.total_of(queue_kind::timers).items;
    auto outbox = all.items - inbox - timers + window.entries().size()
                  - window.queued().size()
                  - queues.total_of(queue_kind::waiting_jobs).items;
    set({outbox, all.parked_items, inbox, timers, all.bytes, window.memory(),
         data.cache_bytes(), data.split.modulus > 0 ? data.census().count : 0,
         data.census().uncounted_from.has_value(),
         objects ? objects->cache().size() : 0,
         objects ? objects->cache().bytes() : 0});
  }

  /// The partition has stopped.
  void withdraw() { set({}); }

private:
  static void add(region_meter::number& total, std::uint64_t change) {
    if (change != 0)
      total += change;
  }

  static constexpr std::array gauges{
      &region_meter::outbox_messages, &region_meter::parked_messages,
      &region_meter::inbox_messages,  &region_meter::waiting_timers,
      &region_meter::pending_bytes,   &region_meter::window_bytes,
      &region_meter::cache_bytes,     &region_meter::entities,
      &region_meter::uncounted,       &region_meter::objects,
      &region_meter::object_bytes};
  using values = std::array<std::uint64_t, gauges.size()>;

  void set(const values& next) {
    for (std::size_t i = 0; i < gauges.size(); ++i)
      add(meter_.*gauges[i], next[i] - shares_[i]);
    shares_ = next;
  }

  region_meter& meter_;
  std::vector<type_meter*> types_; // of each method
  values shares_{};
};

} // namespace troupe::entities
