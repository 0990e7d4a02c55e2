#pragma once

#include <concepts>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include <caf/detail/scope_guard.hpp>

#include <troupe/runtime/call/event_state.hpp>
#include <troupe/runtime/typed/typed_partition.hpp>

namespace troupe {

namespace detail {

template <class T>
using result_slot = std::optional<
    std::conditional_t<std::is_reference_v<T>,
                       std::reference_wrapper<std::remove_reference_t<T>>, T>>;

template <class Actor>
struct event_finder;

} // namespace detail

/// A `typed_partition` whose state survives crashes. Its handlers read `state`,
/// and change it only with `persist`. Its region is durable.
///
/// `State` is a protobuf message, and the actor has for each type of event
///
///     static Result apply(State&, const std::string& key, const Event&);
///
/// Or it is a class with these public members:
///
///     Result apply(const std::string& key, const Event&); // for each type
///     Snapshot save() const; // a protobuf message, or a std::string
///     void load(const Snapshot&);
///
/// `apply` may leave out the key. It must depend only on its arguments and the
/// state, and must not fail: every later owner repeats it.
template <class R, class State>
class durable_partition : public typed_partition<R> {
  static_assert(
      calls::protobuf_message<State> || detail::saves_itself<State>,
      "the state must be a protobuf message, or have a const save() "
      "that returns a protobuf message or a std::string, and a load() "
      "that takes it");

  State stored_{};

public:
  using durable_state = State;

  durable_partition(caf::actor_config& cfg, partition_context context)
      : typed_partition<R>(cfg, std::move(context)) {
    if constexpr (calls::protobuf_message<State>)
      this->save_as_message(stored_);
    else if constexpr (detail::saves_itself<State>)
      register_snapshots<detail::snapshot_of<State>>();
  }

  /// Records the event, and returns the result of its `apply`. Otherwise it is
  /// as `partition::persist`, from `on_start` on.
  template <class Self, class Event>
  decltype(auto) persist(this Self& self, const std::string& key,
                         const Event& event) {
    constexpr bool is_event =
        calls::protobuf_message<Event> && detail::applies<Self, State, Event>;
    static_assert(!std::is_const_v<Self>, "a const handler cannot persist");
    static_assert(
        is_event,
        "an event is a protobuf message with a public apply: static "
        "apply(State&, const std::string& key, const Event&) in the "
        "actor of a protobuf state, or else State::apply(key, event)");
    if constexpr (is_event && !std::is_const_v<Self>) {
      detail::list_overload<detail::event_finder<Self>, Event>(); // a template
      return static_cast<durable_partition&>(self)
          .template record<detail::persist_result<Self, State, Event>>(key,
                                                                       event);
    }
  }
  template <class Self, class Event>
  requires calls::singleton<R>
  decltype(auto) persist(this Self& self, const Event& event) {
    return self.persist({}, event);
  }

  /// Handles may keep the object alive, so its memory is released here.
  void on_exit() override {
    if constexpr (std::is_move_assignable_v<State>) {
      [[maybe_unused]] auto released = std::exchange(stored_, State{});
    }
  }

  const State& state = stored_;

private:
  template <class>
  friend struct detail::event_finder;

  using partition::on_event;
  using partition::on_load;
  using partition::on_save;

  template <class Snapshot>
  void register_snapshots() {
    if constexpr (std::is_same_v<Snapshot, std::string>) {
      on_save([this] { return std::as_const(stored_).save(); });
      on_load([this](std::string_view bytes) {
        if constexpr (requires { stored_.load(bytes); })
          stored_.load(bytes);
        else
          stored_.load(std::string{bytes});
      });
    } else {
      this->save_as(Snapshot::default_instance(), [this] {
        return pack_state(std::as_const(stored_).save());
      });
      on_load([this](std::string_view bytes) {
        stored_.load(unpack_state<Snapshot>(bytes));
      });
    }
  }

  template <class Result>
  Result record(const std::string& key,
                const google::protobuf::Message& event) {
    detail::check_may_persist(*this);
    if constexpr (std::is_void_v<Result>) {
      partition::persist(key, event);
    } else {
      detail::result_slot<Result> result;
      slot_ = {&result, &typeid(result)};
      auto clear = caf::detail::make_scope_guard([this] { slot_ = {}; });
      partition::persist(key, event);
      if (!result)
        throw std::logic_error{"a derived class has hidden this apply"};
      return *std::move(result);
    }
  }

  template <class Actor, class Event>
  void register_event() {
    on_event([this](const std::string& key, const Event& event) {
      using result = detail::persist_result<Actor, State, Event>;
      if constexpr (!std::is_void_v<result>)
        if (using slot = detail::result_slot<result>;
            slot_.first && *slot_.second == typeid(slot))
          return void(
              static_cast<slot*>(slot_.first)
                  ->emplace(detail::apply_event<Actor>(stored_, key, event)));
      (void)detail::apply_event<Actor>(stored_, key, event);
    });
  }

  std::pair<void*, const std::type_info*> slot_{}; // for the current `persist`
};

namespace detail {

/// Registers each `apply` of a `durable_partition` as an `on_event`.
template <class Actor>
struct event_finder {
  using state = typename Actor::durable_state;
  using base = durable_partition<typename Actor::declaration, state>;
  using entry = void (*)(base&);

  template <class Event>
  static constexpr bool takes = applies<Actor, state, Event>;
  template <class Event>
  static void describe(base& self) {
    self.template register_event<Actor, Event>();
  }

  static void register_all(base& self) {
    find_events<event_finder, Actor, state>();
    for (auto add : overloads_of<event_finder>())
      add(self);
  }
};

} // namespace detail
} // namespace troupe
