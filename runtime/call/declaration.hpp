#pragma once

#include <string>
#include <string_view>
#include <type_traits>

#include <troupe/cluster/call/region_api.hpp>
#include <troupe/runtime/call/pending_call.hpp>

namespace troupe {

/// The protobuf types that an entity accepts. For a typed region, each is
/// written with its reply, as `Reply(Message)` or `void(Message)`.
template <class... Ms>
struct messages {};

namespace entities {
template <class E>
struct typed_api;
} // namespace entities

} // namespace troupe

/// Compile-time facts about the declaration of a typed region:
///
///     struct room {
///       static constexpr auto name = "room";
///       using api = troupe::messages<void(Say), Headcount(Who)>;
///       using subscriptions = troupe::messages<Welcome(Join)>; // optional
///       using publishes = troupe::messages<Line>;              // optional
///     };
namespace troupe::calls {

template <class E>
concept entity_class = requires {
  typename E::state_type;
};

template <class R>
concept singleton = R::singleton;

template <class Signature>
struct signature_traits {
  static constexpr bool is_valid = false;
};
template <class Reply, class M>
struct signature_traits<Reply(M)> {
  using request = std::remove_cvref_t<M>;
  using reply = Reply;
  static constexpr bool is_valid =
      protobuf_message<
          request> && (std::is_void_v<Reply> || protobuf_message<Reply>);
};

template <class M, class Api>
struct find_reply : std::type_identity<invalid_reply> {};
template <class M, class Reply, class Request, class... Rest>
struct find_reply<M, messages<Reply(Request), Rest...>>
    : std::conditional_t<std::is_same_v<M, std::remove_cvref_t<Request>>,
                         std::type_identity<Reply>,
                         find_reply<M, messages<Rest...>>> {};

template <class R, class M>
using declared_reply = typename find_reply<M, typename R::api>::type;

template <class R, class M>
concept declares = !std::is_same_v<declared_reply<R, M>, invalid_reply>;

template <class R, class M>
concept can_ask = declares<R, M> && signature_traits < declared_reply<R, M>(M)
> ::is_valid;

/// The reply of region `R` to message `M`.
template <class R, class M>
using reply_of =
    std::conditional_t<can_ask<R, M>, declared_reply<R, M>, invalid_reply>;

template <class R>
struct subscriptions_in : std::type_identity<messages<>> {};
template <class R>
requires requires {
  typename R::subscriptions;
}
struct subscriptions_in<R> : std::type_identity<typename R::subscriptions> {};
template <class R>
using subscriptions_of = typename subscriptions_in<R>::type;

template <class R>
struct publications_in : std::type_identity<messages<>> {};
template <class R>
requires requires {
  typename R::publishes;
}
struct publications_in<R> : std::type_identity<typename R::publishes> {};
template <class R>
using publications_of = typename publications_in<R>::type;

template <class M, class List>
inline constexpr bool is_listed = false;
template <class M, class... Ms>
inline constexpr bool
    is_listed<M, messages<Ms...>> = (std::is_same_v<M, Ms> || ...);

template <class R, class M>
constexpr void check_publishes() {
  static_assert(is_listed<M, publications_of<R>>,
                "this message type is not published: add it to `publishes`");
}

template <class... Ms>
std::vector<std::string_view> names_in(messages<Ms...>) {
  static_assert((protobuf_message<Ms> && ...),
                "`publishes` must list protobuf messages");
  return {name_of<Ms>()...};
}

template <class... Signatures>
std::vector<region_api::method> methods_in(messages<Signatures...>) {
  if constexpr ((signature_traits<Signatures>::is_valid && ...))
    return {{name_of<typename signature_traits<Signatures>::request>(),
             name_of<typename signature_traits<Signatures>::reply>()}...};
  return {};
}

template <class R, class M>
auto find_welcome() {
  if constexpr (entity_class<R>) {
    if constexpr (is_listed<M, subscriptions_of<R>>)
      return std::type_identity<
          typename entities::typed_api<R>::template reply_to<M>>{};
    else
      return std::type_identity<invalid_reply>{};
  } else {
    return std::type_identity<
        typename find_reply<M, subscriptions_of<R>>::type>{};
  }
}

/// The first message of a subscription to the region or entity type `R`.
template <class R, class M>
using welcome_of = typename decltype(find_welcome<R, M>())::type;

template <class R, class M>
constexpr void check_subscription() {
  static_assert(!std::is_same_v<welcome_of<R, M>, invalid_reply>,
                "nobody subscribes with this message type: add it to "
                "`subscriptions`");
}

template <class R, class Api = typename R::api>
struct declaration;
template <class R, class... Signatures>
struct declaration<R, messages<Signatures...>> {
  static constexpr bool is_valid =
      (signature_traits<Signatures>::is_valid && ...);

  static const region_api& api() {
    // Threads may outlive `main`.
    static const auto& described = *new region_api{
        methods_in(typename R::api{}), singleton<R>,
        methods_in(subscriptions_of<R>{}), names_in(publications_of<R>{})};
    return described;
  }
};

/// Stands for the key that a singleton and `ask_all` do not have.
struct no_key {
  explicit operator std::string() const { return {}; }
};

template <class R, receiver To, class Key, class M>
call make_ask(const Key& key, const M& message, void* actor) {
  constexpr bool has_key = !std::is_same_v<Key, no_key>;
  constexpr bool is_entity = entity_class<R>;
  constexpr bool is_declared = is_entity || declares<R, M>;
  constexpr bool travels = !declares<R, M> || can_ask<R, M>;
  constexpr bool has_right_key =
      To == receiver::all_partitions || has_key != singleton<R>;
  static_assert(!is_entity, "this is an entity: use call, not ask");
  static_assert(is_declared, "the region does not accept this message type: "
                             "add Reply(Message) to its `api`");
  static_assert(travels, "messages and replies must be protobuf messages, so "
                         "that they can cross the network");
  static_assert(has_right_key,
                "a singleton takes no key, and any other region needs one");
  call request{
      .region = R::name, .key = std::string(key), .to = To, .actor = actor};
  if constexpr (!has_key && To == receiver::partition_actor)
    request.partition = 0;
  if constexpr (can_ask<R, M>) {
    request.type = name_of<M>();
    encode_into(message, request.payload);
  }
  return request;
}

} // namespace troupe::calls
