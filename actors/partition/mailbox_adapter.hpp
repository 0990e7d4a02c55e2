#pragma once

#include <exception>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include <troupe/actors/partition/ask_table.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/partition/partition_control.hpp>
#include <troupe/actors/partition/skipped_mail.hpp>
#include <troupe/actors/plane/message/envelope.hpp>

namespace troupe {

/// All access to the internals of a partition's CAF actor: its queues, its
/// pending responses and its handlers.
///
/// Threads: any thread may enqueue; the rest runs in the actor.
class mailbox_adapter {
public:
  using parcels = fifo<intake<envelope>::parcel>;

  explicit mailbox_adapter(partition& actor) : actor_(actor) {}
  partition& actor() const { return actor_; }

  /// A routed message is marked as answered while it waits in the mailbox. The
  /// mark is free, and no other actor sees it.
  static bool is_routed(const caf::mailbox_element& x) {
    return x.mid.is_answered() && !x.mid.is_response();
  }
  static caf::message_id unmarked(caf::message_id id) {
    return caf::message_id{id.integer_value()
                           & ~caf::message_id::answered_flag_mask};
  }

  // -- enqueueing -------------------------------------------------------------

  void enqueue_routed(caf::mailbox_element_ptr element,
                      caf::execution_unit* context);
  void post(partition_control control,
            caf::message_priority priority = caf::message_priority::normal);
  /// The timer ends with the current epoch.
  void post_after(boot_time delay, partition_control::kind what);
  /// The task runs in every state, and must run no user code.
  void post_after(boot_time delay, std::function<void()> task);
  static void post_to(const caf::weak_actor_ptr& actor,
                      std::function<void()> task);
  void post_after(boot_time delay, partition_control control);
  void post_after(boot_time delay, partition_tick tick);

  // -- running ----------------------------------------------------------------

  caf::resumable::resume_result resume(caf::execution_unit* context,
                                       std::size_t messages_max);
  struct offer {
    bool was_awaiting;
    std::size_t queued = 0;
  };
  /// Call these two around each message that CAF offers.
  offer before_offer();
  void after_offer(offer before, const caf::mailbox_element& x,
                   caf::invoke_message_result result);

  /// CAF's own dispatch.
  caf::invoke_message_result dispatch(caf::mailbox_element& x) {
    return x.mid.is_response() && ask_table::has_ticket(x.mid)
               ? complete_ask(x)
               : actor_.partition::super::consume(x);
  }
  std::span<const handler_traits> declared_handlers() const {
    return actor_.declared_handlers();
  }
  /// Null if the actor declares no handler for this type.
  const handler_traits* traits_of(std::string_view type) const;
  /// A shortcut to the behavior, for messages that CAF does not interpret.
  caf::invoke_message_result dispatch_routed(caf::mailbox_element& x);
  /// Null unless that shortcut leads to a handler with a `run_encoded`.
  const handler_traits* encoded_handler(std::string_view type) const;
  /// Responds to `x` with what such a handler has returned.
  void return_result(caf::mailbox_element& x, caf::message& result);
  /// For the runtime, which keeps no promise beyond the actor's end.
  caf::response_promise make_promise() {
    return actor_.partition::super::make_response_promise();
  }
  caf::error handle_exception(std::exception_ptr thrown) {
    return actor_.call_handler(actor_.exception_handler_, &actor_, thrown);
  }
  bool has_quit() const {
    return actor_.getf(partition::is_shutting_down_flag);
  }
  const caf::error& quit_reason() const { return actor_.fail_state_; }

  // -- the actor's own requests -----------------------------------------------

  /// An `await` blocks all other messages.
  bool is_awaiting() const { return !actor_.awaited_responses_.empty(); }
  bool expects_response() const {
    return is_awaiting() || !actor_.multiplexed_responses_.empty();
  }
  caf::message_id last_request() const { return actor_.last_request_id_; }
  /// For a typed ask. Returns the ID with which to send it.
  caf::message_id add_ask(caf::behavior response_handler);
  bool is_typed_request(caf::message_id request) const;
  /// The open calls to entities, each with the entity's partition.
  std::vector<std::pair<caf::message_id, partition_key>> entity_calls() const;
  void forget_awaited() { actor_.awaited_responses_.clear(); }
  void forget_request(caf::message_id request);

  // -- waiting mail -----------------------------------------------------------

  bool empty() const { return actor_.mailbox().empty(); }
  std::size_t skipped_count() const {
    return normal_queue().cache().total_task_size();
  }
  /// Skipped or urgent messages are ahead of the current message.
  bool has_earlier() const;
  bool has_set_aside() const { return parts_ && !parts_->set_aside.empty(); }
  void restore_set_aside();
  /// For messages that were taken out: these precede all others again.
  void put_back(std::vector<caf::mailbox_element_ptr> earlier);
  /// The same for one that its handler has skipped.
  void keep_skipped(caf::mailbox_element_ptr x) {
    normal_queue().cache().push_back(std::move(x));
  }

  /// Adds a routed message or a fence to `take_returned`. False: earlier
  /// messages must be returned first.
  bool give_back(caf::mailbox_element& x);
  /// Gives back all routed messages and fences, the urgent ones first.
  void give_back_skipped();
  /// The same, but also closes the mailbox and rejects all other requests.
  void close(const caf::error& reason);
  parcels take_returned();

private:
  using queue = caf::scheduled_actor::normal_queue;
  struct rare_parts {
    queue::cache_type set_aside;
    parcels returned{};
    std::unique_ptr<skipped_mail> skipped{};
    std::shared_ptr<ask_table> asks{};
  };

  // CAF's functions for these two are not inline.
  auto& urgent_queue() const {
    return std::get<0>(actor_.mailbox().queue().queues());
  }
  queue& normal_queue() const {
    return std::get<1>(actor_.mailbox().queue().queues());
  }
  bool sorts_skipped() const { return parts_ && parts_->skipped; }
  bool has_timeout() const;
  bool has_plain_behavior() const;
  skipped_mail& skipped();
  caf::invoke_message_result complete_ask(caf::mailbox_element& response);
  rare_parts& parts();
  void sort_skipped(const caf::mailbox_element& x,
                    caf::invoke_message_result result, bool was_awaiting);
  void set_aside_routed();
  void add_returned(caf::mailbox_element& x);

  partition& actor_;
  std::unique_ptr<rare_parts> parts_;
};

} // namespace troupe
