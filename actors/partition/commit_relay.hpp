#pragma once

#include <memory>
#include <utility>

#include <caf/monitorable_actor.hpp>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>

namespace troupe {

/// Stands for a local actor in one send of a durable partition, and passes the
/// message on once the partition's earlier events are committed.
///
/// Invariants: [INV-KEEP-1] in cluster/README.md.
/// Threads:    any.
class commit_relay final : public caf::monitorable_actor {
public:
  commit_relay(caf::actor_config& cfg, caf::strong_actor_ptr sender,
               caf::strong_actor_ptr receiver)
      : monitorable_actor(cfg),
        sender_(std::move(sender)),
        receiver_(std::move(receiver)) {}

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    auto& by = partition_endpoint::of(sender_);
    auto held = std::make_shared<caf::mailbox_element_ptr>(std::move(what));
    auto send = [to = receiver_, held] {
      to->enqueue(std::move(*held), nullptr);
    };
    if (auto when = by.release_time();
        when == partition_endpoint::release::later)
      by.buffer(std::move(send));
    else if (when == partition_endpoint::release::now)
      send();
  }
  const char* name() const override { return "troupe.commit_relay"; }

private:
  const caf::strong_actor_ptr sender_;
  const caf::strong_actor_ptr receiver_;
};

} // namespace troupe
