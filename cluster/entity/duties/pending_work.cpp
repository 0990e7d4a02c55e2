// Runs and watches the queues, timers and holds.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

duty run_queues_and_timers(host_parts& host) {
  auto time_to_timer = [&] {
    return time_until(host.data.timers().schedule.earliest(),
                      host.context.now.wall, 1s);
  };
  return {[&, time_to_timer] {
            return std::min(time_to_timer(), host.turns.time_to_turn());
          },
          [&] {
            host.turns.run();
            return false;
          },
          [&, time_to_timer] {
            auto queued = host.data.queues().total_of();
            return queued.items == queued.parked_items && time_to_timer() > 0s;
          }};
}

duty rewind_timers(host_parts& host) {
  auto& timers = host.data.timers();
  return {[&] { return timers.is_rewinding() ? 0ns : duty::never; },
          [&] {
            timers.rewind_page(host.context.now.wall, host.context.own());
            return timers.is_rewinding();
          }};
}

duty survey_pending_work(host_parts& host) {
  return duty_of(host.findings);
}

duty sweep_overdue_holds(host_parts& host) {
  auto sweep = duty_of(host.gate);
  sweep.is_idle = [&] { return host.data.holds().keys().empty(); };
  return sweep;
}

} // namespace troupe::entities
