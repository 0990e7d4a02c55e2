#pragma once

#include <atomic>

#include <caf/message_id.hpp>
#include <caf/monitorable_actor.hpp>

#include <troupe/actors/plane/endpoint/reply_gate.hpp>
#include <troupe/actors/plane/message/exactly.hpp>
#include <troupe/actors/plane/message/node_path.hpp>

namespace troupe {

class partition_endpoint;

/// The right to respond to a message that a partition has begun. It lies below
/// the reply gate on CAF's forwarding stack, and so follows the message into a
/// promise or to a delegate. If the last reference is dropped unused, no
/// response is possible any more, and the partition is notified.
///
/// Threads: one at a time, like a promise.
class voucher final : public caf::monitorable_actor {
public:
  explicit voucher(caf::actor_config& cfg) : monitorable_actor(cfg) {}

  /// Reuses this thread's spare voucher, if there is one.
  static caf::strong_actor_ptr issue(partition_endpoint& by);
  /// For a request sent directly to the actor. No ledger tracks such a request,
  /// so its end is not reported.
  static caf::strong_actor_ptr issue_direct(partition_endpoint& by);
  static bool is_direct(const caf::strong_actor_ptr& x) {
    return of(x).direct_;
  }
  /// Marks the voucher as used or no longer needed. Returns the `issuer`.
  static caf::strong_actor_ptr redeem(caf::strong_actor_ptr stage);

  /// Binds the voucher to a request.
  static void open(const caf::strong_actor_ptr& stage,
                   const caf::strong_actor_ptr& source, caf::message_id mid,
                   bool acted);
  /// Binds the voucher to a one-way message, or unbinds it. Using or dropping a
  /// bound voucher tells the partition that the message is finished.
  static void set_plain(const caf::strong_actor_ptr& stage, bool is);
  /// The one-way message no longer needs the partition.
  static void end_plain(const caf::strong_actor_ptr& x) { of(x).end_plain(); }
  /// Returns the voucher of the partition that owes a response, or null.
  static const caf::strong_actor_ptr* in(const caf::mailbox_element& x) {
    auto& stages = x.stages;
    return stages.size() >= 2 && stages.back() && stages[stages.size() - 2]
                   && exactly<reply_gate>(*stages.back()->get())
               ? &stages[stages.size() - 2]
               : nullptr;
  }
  /// Whether any stage of the message is a voucher of partition `by`.
  static bool any_in(const caf::mailbox_element& x,
                     const partition_endpoint& by);
  /// The partition. Null if the voucher is weak and has outlived it.
  static caf::strong_actor_ptr issuer(const caf::strong_actor_ptr& x) {
    return of(x).partition();
  }
  /// The voucher no longer keeps its partition's object alive, so that a member
  /// of that object may hold it.
  static void weaken(const caf::strong_actor_ptr& stage);
  /// See envelope.
  static bool has_acted(const caf::strong_actor_ptr& stage) {
    return of(stage).open_.load(std::memory_order_relaxed) && of(stage).acted_;
  }
  static void close(const caf::strong_actor_ptr& stage);
  /// Ends the vouchers of a forwarded message, and returns the nodes that it
  /// has visited. For `acted`, see `envelope`.
  static node_path take_over(caf::mailbox_element& what, bool& acted);

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr, caf::execution_unit*) override {}
  void on_destroy() override;
  const char* name() const override { return "troupe.voucher"; }

private:
  static voucher& of(const caf::strong_actor_ptr& stage);
  void end_plain();
  caf::strong_actor_ptr partition() const {
    return by_ ? by_ : weak_by_.lock();
  }

  caf::strong_actor_ptr by_;
  caf::weak_actor_ptr weak_by_;                      // instead of `by_`
  const caf::actor_control_block* source_ = nullptr; // compared only
  caf::message_id mid_;
  std::atomic<bool> open_{false}; // a caller is waiting for the response
  std::atomic<bool> plain_{false};
  bool acted_ = false;
  bool direct_ = false;
};

} // namespace troupe
