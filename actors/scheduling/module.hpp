#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

namespace troupe {

/// `config.load<troupe::module>()` gives a program's own actor system the
/// scheduler, the clock and the error texts of troupe. It takes the place of
/// CAF's scheduler, so other modules such as the middleman work beside it.
///
/// The workers share a `run_queue`, because CAF's policy `sharing` makes a
/// system call for each job while a worker sleeps, and `stealing` sleeps in
/// steps. `scheduler.max-threads` defaults to the usable processors, at least
/// 2: CAF's least is 4, and workers beyond the cores preempt each other in the
/// middle of the allocator's locks. The clock is `actor_timers`.
struct module : caf::actor_system::module {
  static caf::actor_system::module* make(caf::actor_system& sys,
                                         caf::detail::type_list<>);
};

} // namespace troupe
