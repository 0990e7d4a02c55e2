#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/topic/notices.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::gap)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::unsubscribed)

namespace troupe {

namespace topics {
struct hub_request;
}

/// Any handle for an actor, or its `self`.
struct any_actor {
  template <class Handle>
  requires requires(const Handle& x) {
    caf::actor_cast<caf::strong_actor_ptr>(x);
  }
  any_actor(const Handle& handle)
      : pointer(caf::actor_cast<caf::strong_actor_ptr>(handle)) {}

  caf::strong_actor_ptr pointer;
};

/// An actor's wish, without its C++ types.
struct subscription_request {
  enum class kind : std::uint8_t { subscribe, unsubscribe, watch, unwatch };

  kind what;
  caf::strong_actor_ptr actor;
  std::string_view region; // with static storage, like `type`
  std::string key;
  bool is_singleton = false;
  std::string_view type{}; // of the request, or of the watched state
  std::string payload{};

  /// A singleton's messages have no key.
  template <class T>
  static caf::message message_of(bool is_singleton, std::string_view key, T x) {
    return is_singleton ? caf::make_message(std::move(x))
                        : caf::make_message(std::string{key}, std::move(x));
  }
  void refuse(errc code, std::string why) const {
    if (what == kind::subscribe || what == kind::watch)
      actor->enqueue(
          nullptr, caf::make_message_id(),
          message_of(is_singleton, key,
                     unsubscribed{std::string{region}, code, std::move(why)}),
          nullptr);
  }
};

/// Takes the subscriptions and watches of a node's actors. The actor learns of
/// each failure as `unsubscribed`.
class subscription_port {
public:
  /// A partition actor keeps its own, so that they move with it.
  virtual void submit(subscription_request&& request) = 0;

protected:
  ~subscription_port() = default;
};

/// The same, with what such a partition needs from its node.
class node_subscriptions : public subscription_port {
public:
  /// A watch, or the end of one.
  virtual void perform(subscription_request&& request) = 0;
  virtual void perform(topics::hub_request&& request,
                       calls::completion done) = 0;

protected:
  ~node_subscriptions() = default;
};

} // namespace troupe
