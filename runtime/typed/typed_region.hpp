#pragma once

#include <chrono>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/scheduled_actor.hpp>
#include <caf/typed_actor.hpp>

#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/router/region.hpp>
#include <troupe/runtime/call/declaration.hpp>
#include <troupe/runtime/typed/subscriber_access.hpp>

namespace troupe {

namespace detail {

template <class R, class Signature,
          class Traits = calls::signature_traits<Signature>>
using caf_signature = typename std::conditional_t<
    calls::singleton<R>, caf::replies_to<typename Traits::request>,
    caf::replies_to<std::string, typename Traits::request>>::
    template with<typename Traits::reply>;

template <class R, class... Signatures>
caf::typed_actor<caf_signature<R, Signatures>...>
    caf_handle_for(messages<Signatures...>);

} // namespace detail

/// A node's handle for the region that `R` declares. The compiler checks each
/// message, and deduces its reply. A singleton takes no key.
///
/// An actor passes its `self` first, and its callbacks then run in that actor.
/// Without `self`, they run on a thread of the node.
template <class R>
class typed_region : public region {
  using actor = caf::scheduled_actor;
  using no_key = calls::no_key;
  template <class M>
  using one_reply = pending_ask<calls::reply_of<R, M>>;
  template <class M>
  using all_replies = pending_ask<std::vector<reply<calls::reply_of<R, M>>>>;
  static constexpr auto one = calls::receiver::partition_actor;
  static constexpr auto all = calls::receiver::all_partitions;

public:
  typed_region() = default;
  /// Throws `std::invalid_argument` for a region of another name.
  explicit typed_region(region untyped) : region(std::move(untyped)) {
    if (name() != R::name)
      throw std::invalid_argument{"region '" + name() + "' is not '"
                                  + std::string{R::name} + "'"};
  }

  /// Prepares a request; see `pending_ask`.
  template <class M>
  one_reply<M> ask(actor* self, std::string_view key, const M& message) const {
    return {at(), [&] { return calls::make_ask<R, one>(key, message, self); }};
  }
  template <class M>
  one_reply<M> ask(actor* self, const M& message) const {
    return {at(), calls::make_ask<R, one>(no_key{}, message, self)};
  }
  template <class M>
  one_reply<M> ask(std::string_view key, const M& message) const {
    return {at(),
            [&] { return calls::make_ask<R, one>(key, message, nullptr); }};
  }
  template <class M>
  one_reply<M> ask(const M& message) const {
    return {at(), calls::make_ask<R, one>(no_key{}, message, nullptr)};
  }

  /// Asks each partition once, with an empty key.
  template <class M>
  all_replies<M> ask_all(actor* self, const M& message) const {
    return {at(), calls::make_ask<R, all>(no_key{}, message, self)};
  }
  template <class M>
  all_replies<M> ask_all(const M& message) const {
    return {at(), calls::make_ask<R, all>(no_key{}, message, nullptr)};
  }

  /// Sends a one-way message, at most once. Returns an error code if it is
  /// refused at once.
  template <class M>
  errc tell(actor* self, std::string_view key, const M& message) const {
    return at().start(calls::make_ask<R, one>(key, message, self));
  }
  template <class M>
  errc tell(actor* self, const M& message) const {
    return at().start(calls::make_ask<R, one>(no_key{}, message, self));
  }
  template <class M>
  errc tell(std::string_view key, const M& message) const {
    return at().start(calls::make_ask<R, one>(key, message, nullptr));
  }
  template <class M>
  errc tell(const M& message) const {
    return at().start(calls::make_ask<R, one>(no_key{}, message, nullptr));
  }

  /// As `node::subscribe` and `node::unsubscribe`.
  template <class M>
  void subscribe(const any_actor& self, std::string_view key,
                 const M& request) const {
    at().submit(detail::make_subscription<R>(self, key, request));
  }
  template <class M>
  void subscribe(const any_actor& self, const M& request) const {
    at().submit(detail::make_subscription<R>(self, no_key{}, request));
  }
  void unsubscribe(const any_actor& self, std::string_view key) const {
    at().submit(detail::make_request<R>(subscription_request::kind::unsubscribe,
                                        self, key));
  }
  void unsubscribe(const any_actor& self) const {
    at().submit(detail::make_request<R>(subscription_request::kind::unsubscribe,
                                        self, no_key{}));
  }

  /// As in `region`, but only for the declared messages.
  template <class Key, class M>
  errc send(Key&& key, M message) const {
    check_declared<M>();
    return region::send(std::forward<Key>(key), std::move(message));
  }
  template <class Key, class M>
  errc send_within(std::chrono::milliseconds limit, Key&& key,
                   M message) const {
    check_declared<M>();
    return region::send_within(limit, std::forward<Key>(key),
                               std::move(message));
  }

  /// The router as a `caf::typed_actor`, for CAF's `request`, `send` and
  /// `delegate`.
  auto handle() const {
    using type = decltype(detail::caf_handle_for<R>(typename R::api{}));
    return caf::actor_cast<type>(router());
  }

private:
  template <class M>
  static void check_declared() {
    constexpr bool is_declared = calls::declares<R, M>;
    static_assert(is_declared,
                  "the region does not accept this message type: add "
                  "Reply(Message) to its `api`");
  }
};

} // namespace troupe
