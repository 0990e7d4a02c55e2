#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <new>
#include <string>

#include <caf/behavior.hpp>

#include <troupe/actors/plane/endpoint/endpoint_actor.hpp>
#include <troupe/actors/plane/endpoint/ledger.hpp>
#include <troupe/actors/plane/endpoint/region_context.hpp>
#include <troupe/actors/plane/message/envelope.hpp>
#include <troupe/actors/plane/message/held_output.hpp>
#include <troupe/cluster/handoff/intake.hpp>

namespace troupe {

class suspended_handler;
struct subscription_request;

/// A partition actor as the data plane and the outlets see it.
///
/// Threads: any.
class partition_endpoint {
public:
  /// These two read no memory. The actor must be a partition.
  static partition_endpoint& of(const endpoint_actor& actor) {
    return *std::launder(
        reinterpret_cast<partition_endpoint*>(actor.endpoint_storage_));
  }
  static partition_endpoint& of(const caf::strong_actor_ptr& actor) {
    return of(*static_cast<endpoint_actor*>(actor->get()));
  }
  /// Null if the actor is no partition.
  static partition_endpoint* find(const caf::strong_actor_ptr& actor);
  /// Prefetches the memory that a delivery needs, without reading any.
  static void prefetch(const caf::actor_control_block* actor);

  const region_context& region() const { return *region_; }
  data_plane& plane() const { return *region_->plane; }
  partition_key key() const { return key_; }
  troupe::epoch epoch() const { return epoch_.load(std::memory_order_relaxed); }
  virtual caf::actor_control_block* address() const = 0;
  /// The actor has ended or is about to, and accepts no more messages.
  virtual bool is_gone() const = 0;

  // -- input ------------------------------------------------------------------

  virtual void deliver(envelope&& message, caf::execution_unit* context) = 0;
  /// The same for a plain message of this node, with its `counted_payload`.
  virtual void deliver_local(caf::mailbox_element_ptr element,
                             std::size_t payload,
                             caf::execution_unit* context) = 0;
  /// The same for a `wire_element` of another node, which has its extra.
  virtual void deliver_remote(caf::mailbox_element_ptr element,
                              caf::execution_unit* context) = 0;
  virtual void deliver(const fence& request) = 0;
  /// No routed message follows.
  virtual void stop() = 0;
  virtual void lease_extended() = 0;
  virtual void keys_changed() = 0;
  virtual void submit(subscription_request&& request) = 0;
  /// The numbers of processed messages, for other nodes' routers.
  virtual ledger::list<ledger::tally> take_tallies() = 0;

  // -- output -----------------------------------------------------------------

  enum class release : std::uint8_t { now, later, never };
  /// For a message that the actor sends now. `later`: pass it to `buffer`.
  virtual release release_time() const = 0;
  virtual void buffer(replication::held_output&& output) = 0;
  /// Explains why this request would wait for its own handler, if it would.
  virtual const char* deadlock_of(const caf::mailbox_element& x) const = 0;

  /// The flags come from the response's `voucher`.
  virtual void respond(caf::mailbox_element_ptr response, bool has_acted,
                       bool is_direct, caf::execution_unit* context) = 0;
  /// Another partition will respond. Returns the nodes that were visited.
  virtual node_path forwarded(const caf::strong_actor_ptr& caller,
                              caf::message_id request) = 0;
  virtual void promise_dropped(const caf::actor_control_block* caller,
                               caf::message_id request) = 0;

  // -- its own typed asks; only in the actor ----------------------------------

  /// Returns the ID with which to send the ask.
  virtual caf::message_id add_ask(caf::behavior response_handler) = 0;
  /// The chain for an ask that the handler awaits.
  virtual ask_chain chain_for(suspended_handler& handler,
                              const ask_chain& incoming) = 0;
  /// The actor has not replied to this request yet.
  virtual bool owes_reply(const caf::actor_control_block* caller,
                          caf::message_id request) = 0;

  // -- output to outlets; see `outlet::parcel` --------------------------------

  virtual bool handles_feed_message() const = 0;
  virtual std::string next_output_id() = 0;
  virtual std::shared_ptr<void> delay_commit() = 0;
  /// Calls `send` once the entries of earlier messages are committed.
  virtual void send_before_commit(std::function<void()> send) = 0;
  /// Null if the actor gets no messages from feeds.
  virtual std::shared_ptr<void> pause_feeds() = 0;
  /// Stores a one-way `(key, payload...)` until that outlet has delivered it.
  /// False: it cannot, so the message must leave as usual. Only in the actor.
  virtual bool keep_output(std::string_view outlet,
                           const caf::type_erased_tuple& content) = 0;

  // -- counters ---------------------------------------------------------------

  /// Of this node's senders: waiting bytes, and finished messages modulo 2^32.
  std::atomic<std::uint64_t> local_payload{0};
  std::atomic<std::uint32_t> local_done{0};
  /// See `outstanding_work::lent`.
  std::atomic<std::int32_t> lent{0};

protected:
  partition_endpoint(caf::intrusive_ptr<const region_context> region,
                     partition_key key, troupe::epoch at)
      : region_(std::move(region)), key_(key), epoch_(at) {}
  ~partition_endpoint() = default;

  void set_epoch(troupe::epoch next) { epoch_ = next; }

private:
  caf::intrusive_ptr<const region_context> region_;
  partition_key key_;
  std::atomic<troupe::epoch> epoch_;
};

} // namespace troupe
