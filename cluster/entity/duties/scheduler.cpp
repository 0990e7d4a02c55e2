#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

namespace {

// These three parties sort before the names of all lines.
constexpr auto due_timers = "";
constexpr auto woken_queues = "!";
constexpr auto woken_jobs = "#";

/// Shares a partition's background steps among its due timers and the lines of
/// its queues. Each in turn has the rest of a step. Within a line, the queues
/// take turns. A closed line is not read, however long it is.
///
/// Invariants: [INV-ENTITY-14] in ../README.md.
class scheduler {
public:
  using time = duty::time;

  explicit scheduler(host_parts& host) : host_(host) {}

  /// Works until the step's budget is spent, or nothing is due.
  void run();
  /// Until a queue has its turn. Never, if only an event can give it one.
  time time_to_turn();
  time time_to_timer() const {
    return time_until(data_.timers().schedule.earliest(), context_.now.wall,
                      std::chrono::seconds{1});
  }

private:
  time time_to_open(const std::string& line);
  bool take_turn(const std::string& party);
  std::string next_party() const;

  host_parts& host_;
  host_context& context_ = host_.context;
  store& data_ = host_.data;
  std::string party_; // that had the last turn
};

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
  case line_kind::jobs:
    return until_first;
  case line_kind::in_flight:
    return open_if(detail != context_.ownership);
  case line_kind::destination:
    return data_.window().has_room(destination::from(detail)) ? until_first
                                                              : time::max();
  case line_kind::receiver:
    return std::max(until_first,
                    host_.job_calls.time_to_open(destination::from(detail)));
  case line_kind::slowed:
    return host_.limiter.time_to_pass(detail);
  case line_kind::blocked:
    return open_if(host_.limiter.of_backlog(detail).level == 0);
  case line_kind::paused:
    return open_if(line != data_.pauses().line());
  case line_kind::held:
    return time::max();
  case line_kind::object:
    return open_if(!context_.objects || context_.objects->is_open(line));
  default:
    return {};
  }
}

auto scheduler::time_to_turn() -> time {
  auto wait = host_.sender.has_woken() || !data_.jobs().woken.empty()
                  ? time{}
                  : time::max();
  for (auto& [line, floor] : data_.queues().lines())
    wait = std::min(wait, time_to_open(line));
  return wait;
}

bool scheduler::take_turn(const std::string& party) {
  if (party == due_timers)
    return host_.timers.fire_next();
  if (party == woken_queues)
    return host_.sender.admit_woken();
  if (party == woken_jobs)
    return host_.jobs.run_woken();
  if (time_to_open(party) > time{})
    return false;
  auto first = data_.queues().first_in(party, context_.own());
  if (time_to_open(party) > time{}) // its floor was out of date
    return false;
  if (!first)
    return true;
  if (first->id.kind == queue_kind::inbox)
    host_.inboxes.take_turn(std::move(*first));
  else if (first->id.kind == queue_kind::timers)
    host_.timers.release(first->id.key);
  else if (first->id.kind == queue_kind::calls)
    host_.gate.take_turn(std::move(*first));
  else if (first->id.kind == queue_kind::waiting_jobs
           || first->id.to.kind == target_kind::job)
    host_.jobs.take_turn(std::move(*first));
  else
    host_.sender.admit(std::move(*first), true);
  return true;
}

std::string scheduler::next_party() const {
  if (party_ == due_timers)
    return woken_queues;
  if (party_ == woken_queues)
    return woken_jobs;
  auto& lines = data_.queues().lines();
  auto next = lines.upper_bound(party_);
  return next == lines.end() ? due_timers : next->first;
}

void scheduler::run() {
  auto& budget = context_.budget;
  for (auto left = data_.queues().lines().size() + 3;
       left > 0 && !budget.is_spent(); --left) {
    party_ = next_party();
    while (!budget.is_spent() && take_turn(party_)) {
      budget.count();
      left = data_.queues().lines().size() + 3;
    }
  }
}

} // namespace

duty run_queues_and_timers(host_parts& host) {
  auto turns = std::make_shared<scheduler>(host);
  return {
      [=] { return std::min(turns->time_to_timer(), turns->time_to_turn()); },
      [=] {
        turns->run();
        return false;
      },
      [&host, turns] {
        auto queued = host.data.queues().total_of();
        return queued.items == queued.parked_items
               && turns->time_to_timer() > duty::time{};
      }};
}

} // namespace troupe::entities
