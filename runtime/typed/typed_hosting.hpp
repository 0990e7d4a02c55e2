#pragma once

#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include <caf/message_handler.hpp>

#include <troupe/runtime/region.hpp>
#include <troupe/runtime/typed/typed_handlers.hpp>

/// Checks a `typed_partition` against its declaration, and hosts it.
namespace troupe::detail {

template <class Actor, class M>
concept has_keyed_handler = requires(Actor& self, const std::string& key,
                                     const M& message) {
  self.on(key, message);
};

template <class Actor, class M>
concept has_keyless_handler = requires(Actor& self, const M& message) {
  self.on(message);
};

template <class Result, class Reply>
concept handler_result = std::is_same_v<Result, Reply> || std::is_same_v<
    Result, reply<Reply>> || std::is_same_v<Result, task<Reply>> || std::
    is_same_v<Result, caf::result<Reply>> || std::is_same_v<
        Result, caf::delegated<Reply>> || std::
        is_same_v<Result, caf::typed_response_promise<Reply>> ||(
            std::is_void_v<Reply>&&
                std::is_same_v<Result, caf::response_promise>);

template <class Actor, class Signature>
constexpr bool check_handler() {
  using traits = calls::signature_traits<Signature>;
  constexpr bool travels = traits::is_valid;
  static_assert(travels,
                "each entry of `api` must be Reply(Message) or void(Message) "
                "with protobuf messages, so that it can cross the network");
  if constexpr (travels) {
    using message = typename traits::request;
    constexpr bool exists = calls::singleton<typename Actor::declaration>
                                ? has_keyless_handler<Actor, message>
                                : has_keyed_handler<Actor, message>;
    static_assert(exists, "the actor needs a public on(const std::string& key, "
                          "const Message&), without the key in a singleton");
    if constexpr (exists) {
      using result = decltype(call_handler(std::declval<Actor&>(), {},
                                           std::declval<const message&>()));
      constexpr bool fits =
          handler_result<std::remove_cvref_t<result>, typename traits::reply>;
      static_assert(fits, "the handler must return the reply that `api` "
                          "declares, or a reply<>, task<> or promise of it");
      return fits;
    }
  }
  return false;
}

/// The class that is spawned: the user's, with the declared handlers.
template <class Actor, class... Signatures>
class hosted_partition final : public Actor {
public:
  template <class... Ts>
  hosted_partition(caf::actor_config& cfg, partition_context context,
                   const Ts&... xs)
      : Actor(cfg, std::move(context), xs...) {
    // An operator may raise the count through a node that lacks the
    // declaration.
    if (calls::singleton<typename Actor::declaration> && this->number() != 0)
      throw std::logic_error{"a singleton has one partition: set its count "
                             "back with troupectl region --partitions 1"};
  }

  caf::behavior make_behavior() override {
    caf::message_handler declared{handler_for<Signatures>()...};
    return declared.or_else(Actor::make_behavior());
  }

private:
  template <class Signature>
  auto handler_for() {
    using traits = calls::signature_traits<Signature>;
    return [this](const std::string& key,
                  const typename traits::request& message) {
      return run_handler<typename traits::reply, Actor>(*this, key, message);
    };
  }
};

/// The options with which a node hosts or proxies the region `R`.
template <class R>
region_options declared_options(region_options options) {
  if constexpr (calls::declaration<R>::is_valid)
    options.api = &calls::declaration<R>::api();
  if (calls::singleton<R>)
    options.partitions = 1;
  return options;
}

template <class Actor, class... Signatures, class... Ts>
partition_factory make_typed_factory(messages<Signatures...>, Ts... xs) {
  static_assert(
      !std::is_final_v<Actor>,
      "troupe derives from a typed_partition, so it must not be final");
  if constexpr ((check_handler<Actor, Signatures>() && ...))
    return make_partition_class_factory<hosted_partition<Actor, Signatures...>>(
        std::move(xs)...);
  return {};
}

} // namespace troupe::detail
