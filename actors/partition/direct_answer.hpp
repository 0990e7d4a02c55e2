#pragma once

#include <caf/mailbox_element.hpp>
#include <caf/monitorable_actor.hpp>

namespace troupe {

class partition;

/// The stage of the answer to a request that came to a durable partition by no
/// router, as from a child of it: that waits for its events too. [INV-KEEP-1]
///
/// Threads: as a promise has it: one at a time.
class direct_answer final : public caf::monitorable_actor {
public:
  direct_answer(caf::actor_config& cfg, partition& of);

  /// Puts one on the stages of such a request. At its end it takes it off
  /// again, unless a promise has them.
  class scope {
  public:
    scope(partition& of, caf::mailbox_element& x);
    ~scope();
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;

  private:
    caf::mailbox_element& x_;
    bool put_;
  };

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what,
               caf::execution_unit* ctx) override;
  const char* name() const override { return "troupe.direct_answer"; }

private:
  caf::strong_actor_ptr of_;
};

} // namespace troupe
