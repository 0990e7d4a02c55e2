#pragma once

#include <memory>

#include <caf/monitorable_actor.hpp>

#include <troupe/actors/plane/message/exactly.hpp>
#include <troupe/cluster/ids.hpp>

namespace troupe {

class address_book;
class refusal_handler;
class rundown;
class slot_driver;

/// Stands for an actor that has sent a message from another node, or whose
/// address was resolved. Responses and one-way messages travel to that start of
/// the actor's node. A one-way message is a dead letter when the link is full.
///
/// Threads: any number at once.
class remote_sender final : public caf::monitorable_actor {
public:
  /// The stand-in behind a handle; null: it is another actor.
  static const remote_sender* of(const caf::strong_actor_ptr& x) {
    return exactly<remote_sender>(*x->get());
  }
  /// Where that is; none: the actor is here, or there is none.
  static node_start origin_of(const caf::strong_actor_ptr& x) {
    auto* from = x ? of(x) : nullptr;
    return from ? from->origin_ : node_start{};
  }

  remote_sender(caf::actor_config& cfg, slot_driver& slots,
                address_book& addresses, node_start origin,
                std::uint64_t sender);

  node_start origin() const { return origin_; }
  std::uint64_t sender() const { return sender_; }

  /// An answer that passed its partition's gate already.
  void answer(caf::message_id asked, epoch at,
              const caf::type_erased_tuple& content,
              std::string_view region = {}) const;

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override;
  /// What a partition said at this epoch, and may leave.
  void send(const caf::mailbox_element& what, epoch at) const;
  /// It may not: a dead letter.
  void refuse(const caf::mailbox_element& what) const;
  /// From the first monitor on, it ends with its actor.
  void attach(caf::attachable_ptr what) override;
  bool is_monitored() const { return is_monitored_; }

  void on_destroy() override;
  const char* name() const override { return "troupe.remote_sender"; }

private:
  address_book& addresses_;
  refusal_handler& refusals_;
  const std::shared_ptr<rundown> lifetime_; // of these two
  std::atomic<bool> is_monitored_{false};
  node_start origin_;
  std::uint64_t sender_; // 0: nobody listens but who asked
};

} // namespace troupe
