#pragma once

#include <functional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/cluster/handoff/intake.hpp>

namespace troupe {

/// What the runtime tells a partition actor through its own mailbox, so that
/// it keeps its place among the messages. Never leaves the process.
struct partition_control {
  enum class kind {
    begin,       // load the state, start
    begin_again, // what on_start awaited has not come
    marker,      // nothing of a router comes after this: work up and stop
    impatient,   // what it has asked may wait until it has stopped
    lent,        // a look at the plain messages that others have
    deadline,    // open requests are waited for no longer
    save_again,  // it could not before
    go_on,       // it could not save, and stays the owner
    kill,        // begin nothing more
    gate_opened, // the lease holds again
    answered,    // the last open request, while it stops
    turn_over,   // behind what came while it waited for answers
    follow,      // another node owns the partition: load, or apply its events
    keys,        // there are others
    kept,        // what `when_kept` was given may be called
    unread,      // its rows on this disk cannot be read
    fence,
    end, // behind everything that was in the mailbox
  };
  kind what{};
  troupe::fence asked{};
  std::function<void()> call{};
  int turns = 0;          // that the marker has let others go first
  troupe::epoch set_in{}; // of a timer: it ends with that epoch
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_control)

namespace troupe {

/// Null: it is another message.
inline const partition_control* control_in(const caf::mailbox_element& x) {
  auto& content = x.content();
  return content.size() == 1 && content.match_element<partition_control>(0)
             ? &content.get_as<partition_control>(0)
             : nullptr;
}

inline caf::mailbox_element_ptr to_element(partition_control what) {
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, what);
}

} // namespace troupe
