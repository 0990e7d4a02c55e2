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
    set_backlog(data.outbox().size(), data.parked_count());
  }

  /// The partition has stopped.
  void withdraw() { set_backlog(0, 0); }

private:
  static void add(region_meter::number& total, std::uint64_t change) {
    if (change != 0)
      total += change;
  }

  void set_backlog(std::uint64_t outbox, std::uint64_t parked) {
    add(meter_.outbox_messages, outbox - std::exchange(outbox_, outbox));
    add(meter_.parked_messages, parked - std::exchange(parked_, parked));
  }

  region_meter& meter_;
  std::uint64_t outbox_ = 0;
  std::uint64_t parked_ = 0;
};

} // namespace troupe::entities
