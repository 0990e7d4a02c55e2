#pragma once

#include <type_traits>

#include <troupe/runtime/entity/traits.hpp>

namespace troupe::entities {

// Finds mistakes that must still compile. Instantiating one of the variables
// below adds to the `code_facts` of an entity class before `main`.

template <class E>
code_facts& facts_of() {
  static auto& facts = *new code_facts; // threads may outlive `main`
  return facts;
}

template <class E>
std::string_view region_of() {
  return E::name;
}

template <class Sender, class Receiver>
inline const bool notes_receiver =
    facts_of<Sender>().receivers.emplace_back(region_of<Receiver>) != nullptr;

template <class E, class M>
inline const bool
    notes_unlisted = facts_of<E>().unlisted_handlers.emplace_back(name_of<M>)
                     != nullptr;

template <class Entity, class Message>
[[deprecated("the entity has a handler that is in neither its `api` nor its "
             "`internal` list")]] constexpr void
unlisted_handler() {
}

#pragma GCC diagnostic push
#pragma GCC diagnostic warning "-Wdeprecated-declarations"
template <class E, class M>
auto check_listed() {
  if constexpr (
      !std::is_const_v<
          M> && !accepts<E, M> && !(is_publisher<E> && is_listed<M, calls::subscriptions_of<E>>)&&requires {
        M::descriptor();
      }) {
    if constexpr (has_handler<E, M> || has_procedure<E, M>) { // it is public
      unlisted_handler<E, M>();
      (void)&notes_unlisted<E, M>;
    }
  }
  return std::false_type{};
}
#pragma GCC diagnostic pop

/// Overload resolution tries to convert it to the message type of each handler.
template <class E>
struct handler_probe {
  template <protobuf_message M>
  requires(decltype(check_listed<E, M>())::value) operator M() const;
};

// The braces keep handlers that are templates out of it.
template <class E>
concept has_probed_handler = requires(E& entity) {
  entity.on({handler_probe<E>{}});
};
template <class E>
concept has_probed_procedure = requires(context cx) {
  E::on(cx, {handler_probe<E>{}});
};

template <class E>
const code_facts* checked_facts() {
  [[maybe_unused]] bool probed[]{has_probed_handler<E>,
                                 has_probed_procedure<E>};
  return &facts_of<E>();
}

} // namespace troupe::entities
