#pragma once

#include <string>
#include <string_view>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/runtime/call/declaration.hpp>

namespace troupe::detail {

template <class R, class Key>
subscription_request make_request(subscription_request::kind what,
                                  const any_actor& actor, const Key& key) {
  constexpr bool has_key = !std::is_same_v<Key, calls::no_key>;
  static_assert(has_key != calls::singleton<R>,
                "a singleton takes no key, and any other region needs one");
  subscription_request request{what, actor.pointer, R::name, {}, !has_key};
  if constexpr (has_key)
    request.key = key;
  return request;
}

template <class R, class Key, class M>
subscription_request make_subscription(const any_actor& actor, const Key& key,
                                       const M& message) {
  calls::check_subscription<R, M>();
  auto request =
      make_request<R>(subscription_request::kind::subscribe, actor, key);
  if constexpr (calls::protobuf_message<M>) {
    request.type = calls::name_of<M>();
    (void)message.SerializePartialToString(&request.payload);
  }
  return request;
}

/// The subscriptions and watches of actors. `R` is the declaration of a typed
/// region or a `publishing_entity`, which the node hosts or proxies. A
/// singleton takes no key, and its messages have none.
///
/// `Self` has `subscription_port& subscriptions()`.
template <class Self>
class subscriber_access {
public:
  /// Sends the request to the key's handler. The actor then gets `(key,
  /// Welcome)` and each `(key, Publication)`, once and in order; or else `(key,
  /// gap)` and a new welcome. `(key, unsubscribed)` reports a refusal or an
  /// end.
  ///
  /// The subscription keeps the actor alive, and ends when it exits. It
  /// replaces the actor's earlier subscription to that key.
  template <class R, class M>
  void subscribe(const any_actor& actor, std::string_view key,
                 const M& request) {
    submit(make_subscription<R>(actor, key, request));
  }
  template <class R, class M>
  void subscribe(const any_actor& actor, const M& request) {
    submit(make_subscription<R>(actor, calls::no_key{}, request));
  }
  /// Messages that are on their way to the actor's mailbox still arrive.
  template <class R>
  void unsubscribe(const any_actor& actor, std::string_view key) {
    submit(make_request<R>(kind::unsubscribe, actor, key));
  }
  template <class R>
  void unsubscribe(const any_actor& actor) {
    submit(make_request<R>(kind::unsubscribe, actor, calls::no_key{}));
  }

  /// The actor gets `(key, State)` with the entity's current state, and with a
  /// later one each time it has handled the last. Otherwise it is like
  /// `subscribe`.
  template <calls::entity_class E>
  void watch(const any_actor& actor, std::string_view key) {
    static_assert(calls::protobuf_message<typename E::state_type>,
                  "watches need a plain protobuf state: subscribe to this "
                  "entity's publications instead");
    auto request = make_request<E>(kind::watch, actor, key);
    request.type = calls::name_of<typename E::state_type>();
    submit(std::move(request));
  }
  template <calls::entity_class E>
  void unwatch(const any_actor& actor, std::string_view key) {
    submit(make_request<E>(kind::unwatch, actor, key));
  }

private:
  using kind = subscription_request::kind;

  void submit(subscription_request&& request) {
    static_cast<Self*>(this)->subscriptions().submit(std::move(request));
  }
};

} // namespace troupe::detail
