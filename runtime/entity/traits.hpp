#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/runtime/call/declaration.hpp>
#include <troupe/runtime/entity/context.hpp>
#include <troupe/runtime/entity/indexes.hpp>

namespace troupe {

/// The effect functions of an entity. Each has the form
/// `Result f(const troupe::attempt&, const Request&)`; `Result` may be void.
template <auto... Fs>
struct functions {};

template <class Self, class State>
class publishing_entity;

} // namespace troupe

/// Compile-time facts about an entity class.
namespace troupe::entities {

using calls::is_listed;

template <class E, class M>
concept accepts =
    is_listed<M, typename E::api> || is_listed<M, typename E::internal>;

/// Any other entity may use the names `subscriptions` and `publishes` freely.
template <class E>
concept is_publisher =
    std::is_base_of_v<publishing_entity<E, typename E::state_type>, E>;

template <class E, class M>
concept has_handler = requires(E& entity, const M& message) {
  entity.on(message);
};

template <class E, class M>
concept has_procedure = requires(context cx, const M& message) {
  E::on(cx, message);
};

/// A template accepts any context, and so declares nothing.
template <class E, class M>
concept has_read_procedure = !requires(const M& message) {
  E::on(std::monostate{}, message);
}
&&requires(read_context cx, const M& message) {
  E::on(cx, message);
};

template <class E, class M>
concept only_reads = has_handler<const E, M> || has_read_procedure<E, M>;

template <class E>
std::vector<index_type> indexes_of() {
  if constexpr (requires { E::indexes::index_types(); })
    return E::indexes::index_types();
  return {};
}

template <class R>
struct result_traits {
  using value = R;
  static constexpr bool can_reject = false;
  static constexpr bool is_task = false;
};
template <class T>
struct result_traits<reply<T>> : result_traits<T> {
  static constexpr bool can_reject = true;
};
template <class T>
struct result_traits<task<T>> : result_traits<reply<T>> {
  static constexpr bool is_task = true;
};

template <class E, class M>
auto find_result() {
  if constexpr (has_handler<E, M>)
    return result_traits<std::remove_cvref_t<decltype(std::declval<E&>().on(
        std::declval<const M&>()))>>{};
  else if constexpr (has_procedure<E, M>)
    return result_traits<decltype(E::on(std::declval<context&>(),
                                        std::declval<const M&>()))>{};
  else
    return result_traits<void>{};
}

template <class E, class M>
using result_of = decltype(find_result<E, M>());

template <class E, class M>
constexpr void check_accepts() {
  static_assert(accepts<E, M>,
                "the entity does not accept this message type: add it to the "
                "entity's `api` or `internal` list");
}

template <class E, class M>
constexpr void check_public() {
  static_assert(is_listed<M, typename E::api> || !accepts<E, M>,
                "this message type is in the entity's `internal` list: only "
                "entities and procedures may send it");
}

/// For messages, timers and results of effects, which have no caller.
template <class E, class M>
constexpr void check_one_way() {
  check_accepts<E, M>();
  static_assert(!result_of<E, M>::can_reject,
                "nobody would receive the rejection of a one-way message: its "
                "handler must not return troupe::reply or troupe::task");
}

template <class Result, class Request>
std::pair<Result*, Request*> signature_of(Result (*)(const attempt&,
                                                     const Request&));

template <auto Function>
struct typed_effect {
  static_assert(
      requires { signature_of(Function); },
      "an effect has the form Result f(const troupe::attempt&, const "
      "Request&)");
  using signature = decltype(signature_of(Function));
  using result = std::remove_pointer_t<typename signature::first_type>;
  using request = std::remove_pointer_t<typename signature::second_type>;

  template <class F>
  static effect with(F f) {
    return {name_of<request>(), name_of<result>(), &identity,
            [f = std::move(f)](const attempt& run, std::string_view bytes) {
              request message;
              decode(bytes, message);
              if constexpr (std::is_void_v<result>) {
                f(run, message);
                return std::string{};
              } else {
                const result value = f(run, message);
                return encode(value);
              }
            }};
  }

  static inline char identity = 0;
};

template <class M, auto... Fs>
auto find_effect_result(functions<Fs...>) {
  constexpr std::array<bool, sizeof...(Fs) + 1> matches{
      std::is_same_v<M, typename typed_effect<Fs>::request>..., true};
  static_assert(std::ranges::count(matches, true) == 2,
                "exactly one function in the entity's `effects` list must "
                "take this request type");
  return std::tuple_element_t<
      std::ranges::find(matches, true) - matches.begin(),
      std::tuple<std::type_identity<typename typed_effect<Fs>::result>...,
                 std::type_identity<void>>>{};
}

/// The result of the effect of `E` that takes `M`.
template <class E, class M>
using effect_result =
    typename decltype(find_effect_result<M>(typename E::effects{}))::type;

} // namespace troupe::entities
