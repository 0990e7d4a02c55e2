#include <troupe/cluster/entity/host/scheduler.hpp>

#include <algorithm>

namespace troupe::entities {

// These two parties sort before the names of all lines.
static constexpr auto due_timers = "";
static constexpr auto woken_queues = "!";

auto scheduler::time_to_open(const std::string& line) -> time {
  auto& lines = data_.queues().lines();
  auto found = lines.find(line);
  if (found == lines.end())
    return time::max();
  auto open_if = [](bool is_open) { return is_open ? time{} : time::max(); };
  time until_first = queue_table::first_turn(found->second) - context_.clock;
  auto detail = std::string_view{line}.substr(1);
  switch (kind_of(line)) {
  case line_kind::parked:
    return until_first;
  case line_kind::in_flight:
    return open_if(detail != context_.ownership);
  case line_kind::destination:
    return data_.window().has_room(destination::from(detail)) ? until_first
                                                              : time::max();
  case line_kind::slowed:
    return limiter_.time_to_pass(detail);
  case line_kind::blocked:
    return open_if(limiter_.of_backlog(detail).level == 0);
  case line_kind::paused:
    return open_if(line != data_.pauses().line());
  case line_kind::held:
    return time::max();
  default:
    return {};
  }
}

auto scheduler::time_to_turn() -> time {
  auto wait = outbox_.has_woken() ? time{} : time::max();
  for (auto& [line, floor] : data_.queues().lines())
    wait = std::min(wait, time_to_open(line));
  return wait;
}

bool scheduler::take_turn(const std::string& party) {
  if (party == due_timers)
    return timers_.fire_next();
  if (party == woken_queues)
    return outbox_.admit_woken();
  if (time_to_open(party) > time{})
    return false;
  auto first = data_.queues().first_in(party, context_.own());
  if (time_to_open(party) > time{}) // its floor was out of date
    return false;
  if (!first)
    return true;
  if (first->id.kind == queue_kind::inbox)
    inboxes_.take_turn(std::move(*first));
  else if (first->id.kind == queue_kind::timers)
    timers_.release(first->id.key);
  else if (first->id.kind == queue_kind::calls)
    gate_.take_turn(std::move(*first));
  else
    outbox_.admit(std::move(*first), true);
  return true;
}

std::string scheduler::next_party() const {
  if (party_ == due_timers)
    return woken_queues;
  auto& lines = data_.queues().lines();
  auto next = lines.upper_bound(party_);
  return next == lines.end() ? due_timers : next->first;
}

void scheduler::run() {
  auto& budget = context_.budget;
  for (auto left = data_.queues().lines().size() + 2;
       left > 0 && !budget.is_spent(); --left) {
    party_ = next_party();
    while (!budget.is_spent() && take_turn(party_)) {
      budget.count();
      left = data_.queues().lines().size() + 2;
    }
  }
}

} // namespace troupe::entities
