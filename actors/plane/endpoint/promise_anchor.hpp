#pragma once

#include <utility>

#include <caf/local_actor.hpp>

#include <troupe/actors/plane/endpoint/voucher.hpp>

namespace troupe {

/// Stands in a promise for the partition that has made it, and for a partition
/// that is its caller. So a promise in a member keeps neither alive after its
/// end. CAF's promise needs a local actor, but only reads its scheduler
/// context.
///
/// Threads: any.
class promise_anchor final : public caf::local_actor {
public:
  promise_anchor(caf::actor_config& cfg, caf::weak_actor_ptr caller)
      : local_actor(cfg), caller_(std::move(caller)) {}

  /// Gives a message from a promise its real sender again.
  static void restore_sender(caf::mailbox_element& x) {
    auto* anchor =
        x.sender ? exactly<promise_anchor>(*x.sender->get()) : nullptr;
    if (anchor)
      if (auto caller = anchor->caller_.lock())
        x.sender = std::move(caller);
  }

  using abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    if (auto caller = caller_.lock())
      caller->enqueue(std::move(what), nullptr);
  }
  void launch(caf::execution_unit*, bool, bool) override {}
  void on_destroy() override {}

private:
  const caf::weak_actor_ptr caller_;
};

} // namespace troupe
