#include <troupe/cluster/handoff/lifecycle.hpp>

#include <troupe/cluster/assert.hpp>

namespace troupe {

bool lifecycle::is_allowed(life_state from, life_state to) {
  auto is_from = [from](auto... states) { return ((from == states) || ...); };
  switch (to) {
  case standby:
    return false;
  case loading:
    return is_from(standby);
  case start_pending:
    return is_from(starting, start_pending);
  case starting:
    return is_from(loading, start_pending);
  case restart_pending:
    return is_from(hook_failed, save_failed, restarting, restart_pending);
  case restarting:
    return is_from(restart_pending);
  case running:
    return is_from(starting, restarting);
  case draining:
    return is_from(running, restarting, restart_pending, hook_failed);
  case before_stop:
    return is_from(draining);
  case saving:
    return is_from(before_stop, save_failed);
  case hook_failed:
    return is_from(before_stop);
  case save_failed:
    return is_from(saving);
  case returning: // an unfinished start passes on the state that it was given
    return is_from(saving, starting, start_pending);
  case discarding:
    return from < returning;
  case stopped: // the actor may quit at any time
    return from != stopped;
  }
  return false;
}

void lifecycle::enter(life_state next) {
  TROUPE_ASSERT(is_allowed(state_, next),
                "a partition goes from state {} to {}",
                static_cast<int>(state_), static_cast<int>(next));
  state_ = next;
}

void lifecycle::start_hook_returned() {
  enter(state_ == restart_pending ? restarting : starting);
}

bool lifecycle::nothing_is_awaited() {
  drains_start_ = false;
  if (state_ != starting && state_ != restarting)
    return false;
  enter(running);
  return true;
}

bool lifecycle::start_failed() {
  drains_start_ = false;
  if (state_ > running)
    return false;
  enter(is_first_start() ? start_pending : restart_pending);
  return true;
}

void lifecycle::drain() {
  drains_start_ = state_ == restarting;
  enter(draining);
}

void lifecycle::save_at_once() {
  TROUPE_ASSERT(is_serving() || is_stopping(), "a save in state {}",
                static_cast<int>(state_));
  state_ = saving;
}

void lifecycle::roll_back() {
  TROUPE_ASSERT(has_stop_failed(), "a rollback without a failed stop");
  enter(restart_pending);
  drains_start_ = false;
  waits = {};
}

} // namespace troupe
