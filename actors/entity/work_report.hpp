#pragma once

#include <cstdint>
#include <utility>

#include <troupe/actors/plane/region_meter.hpp>
#include <troupe/cluster/entity/store.hpp>

namespace troupe::entities {

/// Adds one partition's share to the measurements of its region. It writes to
/// shared memory only for values that have changed.
class work_report {
public:
  explicit work_report(region_meter& meter) : meter_(meter) {}

  /// After each step.
  void update(store& data) {
    auto counts = std::exchange(data.counts(), {});
    meter_.entity_handlers.add(counts.handlers);
    meter_.cache_hits.add(counts.cache_hits);
    add(meter_.cache_misses, counts.cache_misses);
    add(meter_.timers, counts.timers);
    add(meter_.late_timers, counts.late_timers);
    auto& window = data.window();
    auto& queues = data.queues();
    auto all = queues.total_of();
    auto inbox = queues.total_of(queue_kind::inbox).items
                 + queues.total_of(queue_kind::calls).items;
    auto timers = queues.total_of(queue_kind::timers).items;
    auto outbox = all.items - inbox - timers + window.entries().size()
                  - window.queued().size();
    set({outbox, all.parked_items, inbox, timers, all.bytes, window.memory(),
         data.cache_bytes(), data.split.modulus > 0 ? data.census().count : 0,
         data.census().uncounted_from.has_value()});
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
      &region_meter::uncounted};
  using values = std::array<std::uint64_t, gauges.size()>;

  void set(const values& next) {
    for (std::size_t i = 0; i < gauges.size(); ++i)
      add(meter_.*gauges[i], next[i] - shares_[i]);
    shares_ = next;
  }

  region_meter& meter_;
  values shares_{};
};

} // namespace troupe::entities
