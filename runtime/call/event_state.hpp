#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include <troupe/runtime/call/overloads.hpp>
#include <troupe/runtime/call/reply_codec.hpp>

/// The `apply`, `save` and `load` of a state that only events change. `Actor`
/// is a durable partition actor or an entity.
namespace troupe::detail {

/// A protobuf state is changed by its actor's static `apply`, and any other by
/// its own. The key is optional.
template <class Actor, class State, class... Args>
concept applies_with =
    (calls::protobuf_message<State>
     && requires(State & state, const Args&... args) {
          Actor::apply(state, args...);
        })
    || (!calls::protobuf_message<State>
        && requires(State & state, const Args&... args) {
             state.apply(args...);
           });

template <class Actor, class State, class Event>
concept applies = applies_with<Actor, State, std::string,
                               Event> || applies_with<Actor, State, Event>;

template <class Actor, class State, class Event>
decltype(auto) apply_event(State& state, const std::string& key,
                           const Event& event) {
  auto call = [&](const auto&... args) -> decltype(auto) {
    if constexpr (calls::protobuf_message<State>)
      return Actor::apply(state, args...);
    else
      return state.apply(args...);
  };
  if constexpr (applies_with<Actor, State, std::string, Event>)
    return call(key, event);
  else
    return call(event);
}

/// What `persist` returns for this result of `apply`. Nothing that it returns
/// can change the state.
template <class T>
struct read_only : std::type_identity<T> {};
template <class T>
struct read_only<T&> : std::type_identity<const T&> {};
template <class T>
struct read_only<T*> : std::type_identity<const T*> {};

template <class Actor, class State, class Event>
using persist_result = typename read_only<decltype(apply_event<Actor>(
    std::declval<State&>(), {}, std::declval<const Event&>()))>::type;

template <class State>
using snapshot_of = decltype(std::declval<const State&>().save());

template <class State>
concept saves_itself = requires(State& state, const snapshot_of<State>& saved) {
  requires std::is_same_v<snapshot_of<State>, std::string> || calls::
      protobuf_message<snapshot_of<State>>;
  state.load(saved);
};

/// Adds each type of event to `overloads_of<Finder>`.
template <class Finder, class Actor, class State>
void find_events() {
  using probe = overload_probe<Finder>;
  using key = const std::string&;
  if constexpr (calls::protobuf_message<State>) {
    (void) requires(State & x, key k) {
      Actor::apply(x, k, {probe{}});
    };
    (void) requires(State & x) {
      Actor::apply(x, {probe{}});
    };
  } else {
    (void) requires(State & x, key k) {
      x.apply(k, {probe{}});
    };
    (void) requires(State & x) {
      x.apply({probe{}});
    };
  }
}

} // namespace troupe::detail
