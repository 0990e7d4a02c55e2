#include <troupe/cluster/entity/execution/timer_runner.hpp>

#include <algorithm>

#include <troupe/cluster/entity/format/timer_firing.hpp>

namespace troupe::entities {

// The time went back and has leapt forward again, to where the timer's own due
// time is at most a period away. Firing now would repeat that period.
static bool was_rewound_in_vain(const named_timer& one, wall_time now) {
  auto due = one.value.due;
  return due > now && due - one.value.period <= now
         && now - one.fires_at > std::chrono::minutes{1};
}

bool timer_runner::fire_next() {
  auto now = context_.now.wall;
  auto next = data_.timers().first_due(now, context_.own());
  if (!next)
    return false;
  auto& [key, name, stored, fires_at] = *next;
  if (!context_.own().has(key)) { // the child has it [INV-SPLIT-1]
    data_.timers().schedule.erase(fires_at, joined_fields(key, name));
  } else if (was_rewound_in_vain(*next, now)) {
    data_.timers().put(key, name, stored, stored.due);
  } else if (data_.pauses().stops(queue_kind::timers, key, stored.type)) {
    set_aside(*next, data_.pauses().line());
  } else {
    stored.due = stored.due > now ? fires_at : stored.due;
    fire(*next);
    if (context_.budget.has_used_share(key)) // other keys go first
      reschedule(key, wall_time::min(), now);
  }
  return true;
}

void timer_runner::fire(const named_timer& due) {
  auto now = context_.now.wall;
  auto& [key, name, stored, fires_at] = due;
  auto firing = firing_of(key, name, stored);
  auto next = stored;
  next.seed = seed_after(firing);
  next.trace = {};
  bool repeats = next.period.count() > 0;
  if (repeats) // periods that were missed are skipped
    next.due += next.period * ((now - next.due) / next.period + 1);
  auto inbox = data_.queues().get({key});
  bool runs = !inbox.is_parked && !inbox.was_parked && inbox.named_count == 0
              && !context_.is_busy(key);
  executor::verdict result;
  if (runs) {
    // The timer is consumed with the handler's changes. [INV-ENTITY-1]
    auto& current = executor_.begin(key);
    executor_.set_firing(firing);
    if (repeats)
      current.set_timer(name, next.due, next.period, next.type, next.payload);
    else
      current.cancel_timer(name);
    result = executor_.run_timer(stored);
  }
  if (result.is == result.must_wait)
    return set_aside(due, line_name(line_kind::blocked, result.detail));
  ++data_.counts().timers;
  data_.counts().late_timers += stored.due < now - timer_late_after;
  if (runs && result.is == result.may_commit)
    return executor_.commit();
  if (!(runs && stored.is_skipped) && data_.queues().named(inbox, name).empty())
    inboxes_.add(std::move(inbox),
                 {.type = stored.type,
                  .payload = stored.payload,
                  .name = name,
                  .trace = stored.trace,
                  .failures = stored.is_skipped,
                  .firing = firing},
                 result);
  if (repeats)
    data_.timers().put(key, name, next, next.due);
  else
    data_.timers().erase(key, name);
}

void timer_runner::set_aside(const named_timer& due, const std::string& line) {
  data_.timers().put(due.key, due.name, due.value, end_of_time);
  auto& queues = data_.queues();
  auto waiting = queues.get({due.key, queue_kind::timers, {.name = line}});
  if (waiting.count > 0)
    return;
  waiting.wait_in(line, context_.clock);
  queues.add(waiting, {.since = due.fires_at});
  queues.save(waiting);
}

void timer_runner::release(const std::string& key) {
  reschedule(key, end_of_time, wall_time::max());
  data_.forget_waiting_timers(key);
  fire_next(); // so that the line closes before all its timers have left it
}

// Moves the entity's timers in [from, until) to the present, if they are due.
void timer_runner::reschedule(const std::string& key, wall_time from,
                              wall_time until) {
  auto now = context_.now.wall;
  // The latest move first, so that stopping early keeps the order.
  std::multimap<wall_time, std::string, std::greater<>> by_time;
  for (auto& [name, fires_at] : data_.timers().of(key))
    by_time.emplace(fires_at, name);
  for (auto& [fires_at, name] : by_time)
    if (fires_at >= from && fires_at < until) {
      auto value = data_.timers().get(key, name, fires_at);
      // The due time is in the future only if the time has gone back.
      auto at = value.period.count() > 0 ? now : std::max(now, value.due);
      data_.timers().put(key, name, value, at);
      if (from != end_of_time
          && data_.writes().size() >= data_.limits.step_bytes)
        return;
    }
}

} // namespace troupe::entities
