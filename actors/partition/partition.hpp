#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

#include <caf/behavior.hpp>
#include <caf/detail/type_list.hpp>
#include <caf/detail/type_traits.hpp>
#include <caf/stateful_actor.hpp>
#include <google/protobuf/message.h>

#include <troupe/actors/partition/handler_traits.hpp>
#include <troupe/actors/partition/hook_function.hpp>
#include <troupe/actors/partition/partition_context.hpp>
#include <troupe/actors/plane/endpoint/endpoint_actor.hpp>
#include <troupe/actors/plane/endpoint/key_list.hpp>
#include <troupe/actors/plane/message/stream_place.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/cluster/assert.hpp>

namespace troupe {

class region;

/// The event-based CAF actor that owns one partition of a region. Derive from
/// it, or write a behavior function for it. Handlers take `(const std::string&
/// key, payload...)`.
///
/// One node runs the partition at a time. Before a move, the actor drains its
/// mailbox, responds to its open requests, saves its state and quits. The next
/// owner loads that state, and gets the messages that did not begin within
/// `stop_deadline`. Timers, subscriptions and monitors move with the state.
/// After a crash or a `quit`, the next owner starts empty, or from all
/// committed events if the region is durable.
///
/// An exception in a handler becomes the error `handler_failed` for its caller,
/// and the handler's earlier changes remain. In a response handler it breaks
/// that handler's promises. With `exception_policy::restart` it ends the actor.
class partition : public endpoint_actor {
public:
  using super = caf::event_based_actor;

  partition(caf::actor_config& cfg, partition_context context);
  ~partition() override;

  // -- identity ---------------------------------------------------------------

  const std::string& region() const;
  /// Counted from 0.
  partition_id number() const { return key().partition; }
  partition_key key() const;
  /// The fencing token of this ownership, greater than every earlier owner's.
  /// Pass it to external stores. A standby has none before `on_start`.
  troupe::epoch epoch() const;

  /// The stream position of the current message, or null if no feed sent it.
  /// Such a message is retried after an error and never repeated after success,
  /// because its position is stored with its events and with the saved state.
  /// If the state lives in an external store, write the position with each
  /// change, and refuse a position that is not after the last one.
  const stream_place* place() const;

  /// The time until the deadline of the request that this handler works for.
  /// None for a one-way message, a request of CAF's own, a hook or a timer.
  std::optional<std::chrono::milliseconds> time_left() const;
  /// The lowest release number among the cluster's members.
  std::uint32_t cluster_release() const;

  /// Another region that this node knows, of partition actors or of entities.
  /// Throws if there is none of that name.
  troupe::region region(const std::string& name) const;

  /// Calls `f` like a handler after each `period`. Call it in the actor's
  /// function or in `on_start`. The next owner's call continues the phase.
  void every(std::chrono::nanoseconds period, hook_function<> f);

  // -- hooks ------------------------------------------------------------------
  //
  // A `quit` counts as an exception in `on_load`, in the first `on_start`, and
  // in a durable partition's `on_event` and `on_save`.

  /// Runs after `on_load` and before the first message. Messages also wait for
  /// the responses that it awaits with `request(...).await`. If it throws, the
  /// start fails, and the next start gets the same state. If a response handler
  /// throws, or a request fails without an error handler, the hook runs again
  /// after a second.
  void on_start(hook_function<troupe::epoch> hook);
  /// Runs when a move or a graceful shutdown has drained the mailbox, before
  /// the actor waits for its open requests. Use it to answer or delegate the
  /// requests that would wait for further messages. An exception is reported,
  /// and the stop continues. After a rollback it can run again.
  void on_pause(hook_function<> hook);
  /// True from `on_pause` on, unless the move is rolled back.
  bool is_pausing() const;
  /// Runs after the drain and before `on_save`, unless the start is unfinished.
  /// Responses to its requests are awaited for the rest of `stop_deadline`;
  /// routed messages and timers wait meanwhile. For exceptions, see `on_save`.
  void before_stop(hook_function<> hook);
  /// Returns the state for the next owner. The partition stays if the state
  /// exceeds 1 GiB, or if its transfer (4 MiB per round trip) exceeds
  /// `stop_deadline` plus `move_step`. If the hook throws, it is retried each
  /// second until the move is rolled back; then `on_start` runs again with a
  /// new epoch. In a durable region the hook instead runs from time to time
  /// between messages, and its snapshot replaces the events.
  void on_save(std::function<std::string()> hook);
  /// Gets the saved state, if there is one. If it throws, the start fails, and
  /// the next start gets the same state.
  void on_load(hook_function<std::string_view> hook);

  /// Gets this partition's share of the keys in `region::set_keys`, for work
  /// that exists without messages. Once there is a list, it gets all keys at
  /// the start and after a rollback, and otherwise the changes. If it throws,
  /// it is retried after a second while messages continue; an exception after
  /// `persist` ends the actor.
  void on_keys(hook_function<const key_changes&> hook);

  // -- events -----------------------------------------------------------------
  //
  // A durable partition changes its state only through events. Each owner
  // starts from the latest snapshot and the events after it.

  /// Sets `f(const std::string& key, const Event&)` for one protobuf type. It
  /// must depend only on its arguments and the state, and must send nothing.
  template <class F>
  void on_event(F f) {
    using args = typename caf::detail::get_callable_trait<F>::arg_types;
    static_assert(caf::detail::tl_size<args>::value == 2,
                  "on_event takes f(const std::string& key, const Event&)");
    using event = std::decay_t<caf::detail::tl_at_t<args, 1>>;
    add_event_handler(
        event::default_instance(),
        [f](const std::string& key, const google::protobuf::Message& value) {
          if (typeid(value) == typeid(event)) {
            f(key, static_cast<const event&>(value));
          } else { // a DynamicMessage
            event copy;
            static_cast<google::protobuf::Message&>(copy).CopyFrom(value);
            f(key, std::as_const(copy));
          }
        });
  }
  /// Applies the event through `on_event`, records it, and returns at once.
  /// Later responses and messages wait for its commit. The events of one
  /// message commit together: an exception after `persist` restarts the actor
  /// from its log. A full disk makes it throw `overloaded`, and a field that
  /// this program does not know `conflict`. An event from `on_event` is applied
  /// after that call, and an event before `on_start` after the stored events.
  /// It throws in `on_save`. Only this actor's handlers and hooks may call it.
  void persist(const std::string& key, const google::protobuf::Message& event);
  /// Deduplicates messages of one protobuf type by key and `id(const
  /// Message&)`, for `period` after their reply. A duplicate waits for the
  /// first response, which is empty for a one-way message. The IDs move with
  /// the state, and in a durable region commit with the handler's first events.
  /// An empty ID is not deduplicated. While `once_memory` has no room, new IDs
  /// are refused with `overloaded`.
  template <class F>
  void once(F id, std::chrono::milliseconds period = std::chrono::minutes{10}) {
    using args = typename caf::detail::get_callable_trait<F>::arg_types;
    static_assert(caf::detail::tl_size<args>::value == 1,
                  "once takes f(const Message&), which returns a string");
    using command = std::decay_t<caf::detail::tl_at_t<args, 0>>;
    add_command_type(
        command::descriptor(),
        [id](const caf::type_erased_tuple& x) -> std::optional<std::string> {
          if (!x.match_element<command>(1))
            return std::nullopt;
          return id(x.get_as<command>(1));
        },
        period);
  }
  /// Calls `f` between two messages, once all events so far are committed. A
  /// durable partition does so before it moves, except for a callback that
  /// another callback registers when nothing else delays the move.
  void when_kept(hook_function<> f);

  // -- as in CAF, but a message to a local actor waits for the commit ---------

  template <caf::message_priority P = caf::message_priority::normal,
            class Dest = caf::actor, class... Ts>
  void send(const Dest& to, Ts&&... xs) {
    super::send<P>(after_commit(to), std::forward<Ts>(xs)...);
  }
  template <caf::message_priority P = caf::message_priority::normal,
            class Dest = caf::actor, class... Ts>
  void anon_send(const Dest& to, Ts&&... xs) {
    super::anon_send<P>(after_commit(to), std::forward<Ts>(xs)...);
  }
  template <caf::message_priority P = caf::message_priority::normal,
            class Dest = caf::actor, class Timeout, class... Ts>
  auto request(const Dest& to, const Timeout& timeout, Ts&&... xs) {
    return super::request<P>(after_commit(to), timeout,
                             std::forward<Ts>(xs)...);
  }
  template <caf::message_priority P = caf::message_priority::normal,
            class Dest = caf::actor, class... Ts>
  auto delegate(const Dest& to, Ts&&... xs) {
    prepare_promise();
    return super::delegate<P>(after_commit(to), std::forward<Ts>(xs)...);
  }
  template <class Dest>
  void send_exit(const Dest& to, caf::error reason) {
    send_exit_to(caf::actor_cast<caf::strong_actor_ptr>(to), std::move(reason));
  }
  /// A message to this actor itself ends with the actor. If a request has
  /// caused it, it then becomes a dead letter. A typed partition has
  /// `set_timer`.
  template <caf::message_priority P = caf::message_priority::normal,
            class Dest = caf::actor, class... Ts>
  void scheduled_send(const Dest& to, caf::actor_clock::time_point at,
                      Ts&&... xs) {
    if constexpr (std::is_same_v<Dest, caf::group>)
      super::scheduled_send(to, at, std::forward<Ts>(xs)...);
    else if (is_reminder(caf::actor_cast<caf::abstract_actor*>(to)))
      remind(at, caf::make_mailbox_element(ctrl(), caf::make_message_id(P), {},
                                           std::forward<Ts>(xs)...));
    else
      super::scheduled_send<P>(after_commit(to), at, std::forward<Ts>(xs)...);
  }
  template <caf::message_priority P = caf::message_priority::normal, class Rep,
            class Period, class Dest = caf::actor, class... Ts>
  void delayed_send(const Dest& to, std::chrono::duration<Rep, Period> delay,
                    Ts&&... xs) {
    scheduled_send<P>(to, clock().now() + delay, std::forward<Ts>(xs)...);
  }

  // -- as in CAF, but for an actor that moves ---------------------------------

  /// The monitor of a proxy, or of the current message's sender, moves with the
  /// partition, and a second one replaces it. Any other ends with this actor.
  template <caf::message_priority P = caf::message_priority::normal,
            class Handle = caf::actor>
  void monitor(const Handle& whom) {
    add_monitor(caf::actor_cast<caf::strong_actor_ptr>(whom), P);
  }
  void demonitor(const caf::actor_addr& whom);
  void demonitor(const caf::actor& whom) { demonitor(whom.address()); }

  /// A member may still hold the promise when the actor ends.
  template <class... Ts>
  typename caf::detail::make_response_promise_helper<Ts...>::type
  make_response_promise() {
    prepare_promise();
    auto* message = current_mailbox_element();
    if (!message || message->mid.is_answered())
      return {};
    return {detach_promise(), *message};
  }
  caf::response_promise make_response_promise() {
    return make_response_promise<caf::response_promise>();
  }
  template <class... Ts>
  auto response(Ts&&... xs) {
    prepare_promise();
    return super::response(std::forward<Ts>(xs)...);
  }

  // -- as in CAF, but these stay set if they throw ----------------------------

  template <class F = default_handler>
  void set_default_handler(F f) {
    super::set_default_handler(std::move(f));
    protect_handler(&partition::default_handler_);
  }
  template <class F = error_handler>
  void set_error_handler(F f) {
    super::set_error_handler(std::move(f));
    protect_handler(&partition::error_handler_);
  }
  template <class F = down_handler>
  void set_down_handler(F f) {
    super::set_down_handler(std::move(f));
    protect_handler(&partition::down_handler_);
  }
  template <class F = exit_handler>
  void set_exit_handler(F f) {
    super::set_exit_handler(std::move(f));
    protect_handler(&partition::exit_handler_);
  }

  // -- called by CAF ----------------------------------------------------------

  using super::enqueue;
  void enqueue(caf::mailbox_element_ptr x, caf::execution_unit* ctx) override;
  void launch(caf::execution_unit* ctx, bool lazy, bool hide) override;
  resume_result resume(caf::execution_unit* ctx, std::size_t most) override;
  caf::invoke_message_result consume(caf::mailbox_element& x) override;
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;
  const char* name() const override { return "troupe.partition"; }

protected:
  /// Registers `on_save` and `on_load` for a message that outlives both.
  void save_as_message(google::protobuf::Message& state);
  /// `on_save` for a hook that encodes a message of this type.
  void save_as(const google::protobuf::Message& prototype,
               std::function<std::string()> hook);

private:
  friend class mailbox_adapter;

  template <class Dest>
  static constexpr bool is_handle =
      std::is_same_v<
          Dest,
          caf::
              actor> || std::is_same_v<Dest, caf::strong_actor_ptr> || requires {
    typename Dest::behavior_type;
  };
  // The receiver, or a relay to it. A copy of a handle would cost each message
  // a contended counter, so the caller provides the room.
  template <class Dest>
  const Dest&
  after_commit(const Dest& to,
               std::optional<Dest>&& room = {}) requires is_handle<Dest> {
    auto relay = relay_to(caf::actor_cast<caf::abstract_actor*>(to));
    return relay ? room.emplace(caf::actor_cast<Dest>(std::move(relay))) : to;
  }
  template <class Dest>
  static const Dest& after_commit(const Dest& to) requires(!is_handle<Dest>) {
    return to;
  }
  bool needs_relay(const caf::abstract_actor* receiver) const;
  caf::strong_actor_ptr relay_to(caf::abstract_actor* receiver);
  void send_exit_to(const caf::strong_actor_ptr& receiver, caf::error reason);
  bool is_reminder(const caf::abstract_actor* receiver) const;
  void remind(caf::actor_clock::time_point at,
              caf::mailbox_element_ptr message);
  void add_monitor(const caf::strong_actor_ptr& whom,
                   caf::message_priority priority);
  static void prepare_promise();
  caf::strong_actor_ptr detach_promise();

  virtual std::span<const handler_traits> declared_handlers() const {
    return {};
  }
  void add_event_handler(
      const google::protobuf::Message& prototype,
      std::function<void(const std::string&, const google::protobuf::Message&)>
          handler);
  void add_command_type(
      const google::protobuf::Descriptor* type,
      std::function<std::optional<std::string>(const caf::type_erased_tuple&)>
          id,
      std::chrono::milliseconds period);
  void protect_handler(default_handler caf::scheduled_actor::*member);
  void protect_handler(error_handler caf::scheduled_actor::*member);
  void protect_handler(down_handler caf::scheduled_actor::*member);
  void protect_handler(exit_handler caf::scheduled_actor::*member);
};

/// Null if the actor is no partition.
partition* as_partition(const caf::strong_actor_ptr& x);

/// A partition actor with a state of its own, as caf::stateful_actor.
template <class State>
using stateful_partition = caf::stateful_actor<State, partition>;

} // namespace troupe
