#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include <google/protobuf/wrappers.pb.h>

#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/proto/object.pb.h>
#include <troupe/runtime/call/event_state.hpp>
#include <troupe/runtime/entity/codec.hpp>

namespace troupe {

/// The state of an entity is this protobuf message, and only events change it.
/// The entity has for each type of event
///
///     static Result apply(State&, const Event&);
template <class State>
struct with_events {
  static_assert(calls::protobuf_message<State>,
                "with_events takes a protobuf message: any other class has "
                "its own apply");
};

namespace entities {

/// `value` is what handlers read, and `saved` the type of its stored form.
template <class State>
struct state_traits {
  static_assert(detail::saves_itself<State>,
                "the state of an entity must be a protobuf message, or have a "
                "const save() that returns a protobuf message or a "
                "std::string, and a load() that takes it");
  static constexpr bool is_object = true;
  using value = State;
  using saved = std::conditional_t<
      std::is_same_v<detail::snapshot_of<State>, std::string>,
      google::protobuf::BytesValue, detail::snapshot_of<State>>;
};
template <protobuf_message State>
struct state_traits<State> {
  static constexpr bool is_object = false;
  using value = State;
  using saved = State;
};
template <class State>
struct state_traits<with_events<State>> : state_traits<State> {
  static constexpr bool is_object = true;
};

template <class E>
concept has_objects = state_traits<typename E::state_type>::is_object;

/// The state in the entries of a scan.
template <class E>
using scanned_state =
    std::conditional_t<has_objects<E>, std::monostate, typename E::state_type>;

template <class E>
constexpr void check_plain() {
  static_assert(!has_objects<E>,
                "indexes, mirrors and watches need a plain protobuf state: let "
                "this entity publish its changes, or send them to another");
}

/// Throws `std::runtime_error` if a later release has added to the message.
void check_stored_fields(const google::protobuf::Message& stored);
/// The same for a new event, whose caller gets `conflict`.
void check_event_fields(const google::protobuf::Message& event);
[[noreturn]] void throw_unknown_event(std::string_view type);

/// The object of the entity class `E`.
template <class E>
class typed_object final : public object {
  using traits = state_traits<typename E::state_type>;
  using value = typename traits::value;

public:
  static std::unique_ptr<object> make() {
    return std::make_unique<typed_object>();
  }

  void load(std::string_view snapshot) override {
    if constexpr (protobuf_message<value>) {
      unpack_state(snapshot, value_);
    } else {
      auto saved = unpack_state<typename traits::saved>(snapshot);
      check_stored_fields(saved); // the next snapshot would lack them
      if constexpr (saves_text)
        value_.load(saved.value());
      else
        value_.load(std::as_const(saved));
    }
  }

  void apply(const std::string& key, std::string_view type,
             std::string_view event) override {
    detail::find_events<finder, E, value>();
    for (auto try_apply : detail::overloads_of<finder>())
      if (try_apply(value_, key, type, event))
        return;
    throw_unknown_event(type);
  }

  std::string save() const override {
    if constexpr (protobuf_message<value>) {
      return pack_state(value_);
    } else if constexpr (saves_text) {
      google::protobuf::BytesValue saved;
      saved.set_value(value_.save());
      return pack_state(saved);
    } else {
      return pack_state(value_.save());
    }
  }

  std::size_t memory(std::size_t estimate) const override {
    if constexpr (!protobuf_message<value> && requires { value_.memory(); })
      return value_.memory();
    else
      return sizeof(value) + estimate;
  }

  void* state() override { return &value_; }

  struct finder {
    using entry = bool (*)(value&, const std::string& key,
                           std::string_view type, std::string_view event);

    template <class Event>
    static constexpr bool takes = detail::applies<E, value, Event>;
    template <class Event>
    static bool describe(value& to, const std::string& key,
                         std::string_view type, std::string_view event) {
      if (type != name_of<Event>())
        return false;
      const auto& parsed = parse_reusing<Event, finder>(event);
      check_stored_fields(parsed);
      (void)detail::apply_event<E>(to, key, parsed);
      return true;
    }
  };

private:
  static constexpr bool saves_text = requires(const value& x) {
    { x.save() } -> std::same_as<std::string>;
  };

  value value_{};
};

/// Only entities with objects have a member named `persist`.
template <class Self, class State, bool = state_traits<State>::is_object>
class object_members {};

template <class Self, class State>
class object_members<Self, State, true> {
  using value = typename state_traits<State>::value;

protected:
  /// Applies the event to the state, and returns the result of its `apply`. The
  /// event is stored if the handler commits.
  template <class Caller, class Event>
  decltype(auto) persist(this Caller& self, const Event& event) {
    constexpr bool is_event =
        protobuf_message<Event> && detail::applies<Self, value, Event>;
    static_assert(!std::is_const_v<Caller>, "a const handler cannot persist");
    static_assert(is_event,
                  "an event is a protobuf message with a public apply: "
                  "State::apply(const Event&), or for with_events<State> the "
                  "entity's static apply(State&, const Event&)");
    if constexpr (is_event && !std::is_const_v<Caller>) {
      using result = detail::persist_result<Self, value, Event>;
      detail::list_overload<typename typed_object<Self>::finder, Event>();
      auto& current = *self.turn_;
      auto& changes = current.own_object();
      check_event_fields(event);
      encode(event, current.new_state);
      changes.begin_event(name_of<Event>(), current.new_state);
      if constexpr (std::is_void_v<result>) {
        detail::apply_event<Self>(*self.state_, current.key, event);
        changes.end_event();
      } else {
        result out =
            detail::apply_event<Self>(*self.state_, current.key, event);
        changes.end_event();
        return static_cast<result>(std::forward<result>(out));
      }
    }
  }
};

} // namespace entities
} // namespace troupe
