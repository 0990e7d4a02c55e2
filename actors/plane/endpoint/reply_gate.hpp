#pragma once

#include <caf/mailbox_element.hpp>
#include <caf/monitorable_actor.hpp>

namespace troupe {

/// A thread-local forwarding stack whose memory is reused. It is empty except
/// while a partition runs, which keeps its two stages there between messages.
caf::mailbox_element::forwarding_stack& spare_stages();

/// Clears `stages`, and saves its memory for reuse.
void keep_spare(caf::mailbox_element::forwarding_stack& stages);

/// The lease check for responses: a node whose lease has expired must not
/// respond for its partitions. The gate is the last stage on CAF's forwarding
/// stack of each routed message, so every response passes it. [INV-GATE-1]
///
/// Threads: any number at once.
class reply_gate : public caf::monitorable_actor {
public:
  explicit reply_gate(caf::actor_config& cfg) : monitorable_actor(cfg) {}

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what,
               caf::execution_unit* ctx) override;
  const char* name() const override { return "troupe.reply_gate"; }
};

/// Fails a request to a node that is destroyed with `stopping`.
void refuse_after_end(const caf::mailbox_element& what);

} // namespace troupe
