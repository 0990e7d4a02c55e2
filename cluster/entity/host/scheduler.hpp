#pragma once

#include <troupe/cluster/entity/transactions/entity_gate.hpp>
#include <troupe/cluster/entity/work/timer_runner.hpp>

namespace troupe::entities {

/// Shares a partition's background steps among its due timers and the lines of
/// its queues. Each in turn has the rest of a step. Within a line, the queues
/// take turns. A closed line is not read, however long it is.
///
/// Invariants: [INV-ENTITY-14] in README.md.
class scheduler {
public:
  using time = std::chrono::nanoseconds;

  scheduler(host_context& context, inbox_runner& inboxes, timer_runner& timers,
            outbox& sender, backpressure& limiter, entity_gate& gate)
      : context_(context),
        data_(context.data),
        inboxes_(inboxes),
        timers_(timers),
        outbox_(sender),
        limiter_(limiter),
        gate_(gate) {}

  /// Works until the step's budget is spent, or nothing is due.
  void run();
  /// Until a queue has its turn. The maximum: only an event can give it one.
  time time_to_turn();

private:
  time time_to_open(const std::string& line);
  bool take_turn(const std::string& party);
  std::string next_party() const;

  host_context& context_;
  store& data_;
  inbox_runner& inboxes_;
  timer_runner& timers_;
  outbox& outbox_;
  backpressure& limiter_;
  entity_gate& gate_;
  std::string party_; // that had the last turn
};

} // namespace troupe::entities
