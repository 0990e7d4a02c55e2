#pragma once

#include <functional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/cluster/handoff/intake.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// A message of the runtime to a partition actor. It travels through the
/// mailbox to keep its place among other messages, and never leaves the
/// process.
struct partition_control {
  enum class kind {
    // These need the lease.
    start,
    retry_start,
    stop, // no routed message follows
    stop_deadline,
    retry_stop,
    roll_back,
    snapshot, // the log is unreadable
    keys,
    fence,
    callback,
    turn_tick,
    // These run when a routed message could.
    turns,
    due, // timers or publications
    // These run in every state.
    upkeep, // its task runs no user code
    kill,
    save, // the process ends without the map's consent
    lease_extended,
    work_done,   // the last request or commit that a stop has waited for
    round_ended, // follows the mail that a stop lets run
    poll_lent,
    poll_blocked, // the actor's own requests may be waiting for its move
    standby_task,
    end, // follows all returned mail
  };
  kind what{};
  std::function<void()> task{};
  troupe::fence asked{};
  troupe::epoch timer_epoch{}; // a timer is void in any other epoch
  boot_time due{0};            // of a `turn_tick`

  bool needs_lease() const { return what <= kind::turn_tick; }
};

/// The message behind `partition::every`. It waits like any other message that
/// the actor sends to itself.
struct partition_tick {
  std::function<void()> run;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_control)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_tick)

namespace troupe {

/// Null for any other message.
inline const partition_control* control_in(const caf::mailbox_element& x) {
  auto& content = x.content();
  return content.size() == 1 && content.match_element<partition_control>(0)
             ? &content.get_as<partition_control>(0)
             : nullptr;
}

} // namespace troupe
