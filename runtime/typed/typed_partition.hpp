#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include <troupe/actors/partition/protobuf_partition.hpp>
#include <troupe/runtime/call/ask_access.hpp>
#include <troupe/runtime/call/task.hpp>

namespace troupe {

namespace entities {
template <class E>
struct typed_api;
} // namespace entities

namespace detail {

calls::call_port& ask_port_of(partition& self);
/// Prepares the current message for a promise that does not keep `self` alive.
/// Returns the actor that the promise holds instead.
caf::strong_actor_ptr detach_promise(partition& self);

template <class State>
struct partition_with : std::type_identity<stateful_partition<State>> {};
template <>
struct partition_with<void> : std::type_identity<partition> {};

} // namespace detail

/// The base of the partition actors of a typed region. `R` is the region's
/// declaration. With a `State`, the class is a `stateful_partition`.
///
/// For each `Reply(Message)` in `R::api`, the class needs a public
///
///     Result on(const std::string& key, const Message&);
///
/// A singleton's handlers take no key. `Result` is `Reply`, `reply<Reply>`,
/// `task<Reply>`, `caf::result<Reply>` or `caf::typed_response_promise<Reply>`.
/// While a task awaits, other messages run. A rejection undoes nothing.
///
/// Register hooks in the constructor, or in an override of `make_behavior`. The
/// behavior that it returns handles further messages, and may be empty.
///
/// `ask`, `ask_all`, `tell` and `call` leave after the commit of earlier
/// events, and their replies run in this actor.
template <class R, class State = void>
class typed_partition : public detail::partition_with<State>::type,
                        public calls::ask_access<typed_partition<R, State>> {
  using base = typename detail::partition_with<State>::type;

public:
  using declaration = R;

  typed_partition(caf::actor_config& cfg, partition_context context)
      : base(cfg, std::move(context)) {}

  /// As in CAF, but a member may hold the promise when the actor ends.
  template <class... Ts>
  typename caf::detail::make_response_promise_helper<Ts...>::type
  make_response_promise() {
    auto* request = this->current_mailbox_element();
    if (!request || request->mid.is_answered())
      return {};
    return {detail::detach_promise(*this), *request};
  }
  caf::response_promise make_response_promise() {
    return make_response_promise<caf::response_promise>();
  }

  /// Prepares a call to an entity type that this node hosts or proxies. Needs
  /// <troupe/entity.hpp>.
  template <class E, class M>
  auto call(std::string_view key, const M& message) {
    using api = entities::typed_api<E>;
    auto [port, actor] = asks();
    return pending_call<typename api::template reply_to<M>>{
        port, api::actor_call(actor, key, message)};
  }

  using calls::ask_access<typed_partition>::tell;
  template <calls::entity_class E, class M>
  errc tell(std::string_view key, const M& message) {
    auto [port, actor] = asks();
    return port.start(entities::typed_api<E>::actor_call(actor, key, message));
  }

private:
  friend calls::ask_access<typed_partition>;

  calls::ask_origin asks() {
    return {detail::ask_port_of(*this),
            static_cast<caf::scheduled_actor*>(this)};
  }
};

} // namespace troupe
