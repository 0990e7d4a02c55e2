// Looks after the timers, queues and holds that wait.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

duty rewind_timers(host_parts& host) {
  auto& timers = host.data.timers();
  return {[&] { return timers.is_rewinding() ? 0ns : duty::never; },
          [&] {
            timers.rewind_page(host.context.now.wall, host.context.own());
            return timers.is_rewinding();
          }};
}

duty evict_idle_jobs(host_parts& host) {
  return duty_of(host.jobs);
}

duty survey_pending_work(host_parts& host) {
  return duty_of(host.findings);
}

duty sweep_overdue_holds(host_parts& host) {
  auto sweep = duty_of(host.gate);
  sweep.is_idle = [&] { return !host.data.has_open_steps(); };
  return sweep;
}

duty repeat_decisions(host_parts& host) {
  return duty_of(host.decisions);
}

} // namespace troupe::entities
