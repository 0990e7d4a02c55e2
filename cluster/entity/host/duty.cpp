#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

// Each name is a function in duties/. They run in this order.
duty_list::duty_list(host_parts& host) : host_(host) {
#define DUTY(name, ...)                                                        \
  duty name(host_parts&);                                                      \
  all_.emplace_back(name(host), duty_rules{__VA_ARGS__})
  DUTY(convert_inboxes, .needs_keys = false, .is_exclusive = true);
  DUTY(run_queues_and_timers);
  DUTY(evict_idle_jobs, .writes = false);
  DUTY(write_snapshots);
  DUTY(sweep_objects);
  DUTY(evict_idle_objects, .writes = false);
  DUTY(expire_exports, .writes = false);
  DUTY(survey_pending_work, .writes = false);
  DUTY(advance_split, .needs_keys = false);
  DUTY(rewind_timers);
  DUTY(count_states, .writes = false);
  DUTY(build_views);
  DUTY(send_to_mirrors);
  DUTY(sweep_overdue_holds);
  DUTY(repeat_decisions);
  DUTY(expire_replies);
  DUTY(erase_confirmed_results);
  DUTY(expire_cursors);
#undef DUTY
}

void duty_list::run(bool is_writable) {
  bool has_keys = host_.splits.is_serving();
  auto has_room = [this] {
    return host_.data.writes().size() < host_.data.limits.step_bytes
           && !host_.context.environment.is_out_of_time();
  };
  for (auto& [one, rules] : all_) {
    if ((rules.needs_keys && !has_keys) || one.time_to_work() > duty::time{})
      continue;
    if (host_.context.budget.is_full())
      return;
    while ((is_writable || !rules.writes) && one.work() && has_room())
      continue;
    if (rules.is_exclusive)
      return;
  }
}

duty::time duty_list::time_to_work() const {
  bool has_keys = host_.splits.is_serving();
  auto wait = duty::never;
  for (auto& [one, rules] : all_)
    if (has_keys || !rules.needs_keys)
      wait = std::min(wait, one.time_to_work());
  return wait;
}

bool duty_list::is_idle() const {
  return std::ranges::all_of(all_, [](auto& x) { return x.first.is_idle(); });
}

} // namespace troupe::entities
