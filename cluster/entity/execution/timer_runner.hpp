#pragma once

#include <troupe/cluster/entity/execution/inbox_runner.hpp>

namespace troupe::entities {

/// Fires the timers of a partition's entities. One that is paused or under
/// backpressure moves to the end of time, and its entity waits in a line.
///
/// Invariants: [INV-ENTITY-1], [INV-ENTITY-14] in ../README.md.
class timer_runner {
public:
  timer_runner(host_context& context, executor& runner, inbox_runner& inboxes)
      : context_(context),
        data_(context.data),
        executor_(runner),
        inboxes_(inboxes) {}

  /// False if no timer is due.
  bool fire_next();
  /// Schedules the waiting timers of an entity again.
  void release(const std::string& key);

private:
  void fire(const named_timer& due);
  void set_aside(const named_timer& due, const std::string& line);
  void reschedule(const std::string& key, wall_time from, wall_time until);

  host_context& context_;
  store& data_;
  executor& executor_;
  inbox_runner& inboxes_;
};

} // namespace troupe::entities
