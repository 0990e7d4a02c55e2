#include <troupe/runtime/testing/stopping.hpp>

#include <chrono>

#include <troupe/cluster/node/standing.hpp>

namespace troupe::testing {

stopping::stopping(process& who, node::stop_kind how, boot_time now)
    : who_(who), how_(how), work_(now, deadline()) {
}

boot_time stopping::deadline() const {
  return who_.core().config().settings.stop_deadline;
}

bool stopping::goes_on(boot_time now) {
  while (!who_.paused() && !waits(now)) {
    if (stage_ == stage::says_goodbye)
      return false;
    begin_next(now);
  }
  return true;
}

bool stopping::waits(boot_time now) {
  const auto& left = who_.left();
  switch (stage_) {
  case stage::works:
    return standing::is_alone(who_.core())
           && work_.goes_on(now, who_.plane().counters());
  case stage::serves:
    return !left && who_.serves();
  case stage::relays:
    return now < until_ && who_.plane().relays_answers();
  case stage::goes:
    return !left;
  case stage::says_goodbye: // which says that all that was taken is seen to
    return now < until_ && left && left->in_order
           && who_.links().outgoing() > 0;
  }
  return false;
}

void stopping::begin_next(boot_time now) {
  switch (stage_) {
  case stage::works:
    who_.post([leaves = drains()](coordinator_actor& c) {
      c.depart(leaves ? departure::goal::leave : departure::goal::restart);
    });
    stage_ = stage::serves;
    break;
  case stage::serves:
    until_ = now + (who_.serves() ? relays_before_restart : deadline());
    stage_ = stage::relays;
    break;
  case stage::relays:
    if (!who_.left())
      who_.post([](coordinator_actor& c) { c.core().clients_gone(); });
    stage_ = stage::goes;
    break;
  default:
    who_.plane().stop();
    until_ = now + std::chrono::seconds{1};
    stage_ = stage::says_goodbye;
  }
}

} // namespace troupe::testing
