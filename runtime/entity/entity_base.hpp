#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/proto/job.pb.h>
#include <troupe/runtime/call/timer_span.hpp>
#include <troupe/runtime/entity/code_checks.hpp>
#include <troupe/runtime/entity/maps.hpp>
#include <troupe/runtime/entity/objects.hpp>
#include <troupe/runtime/entity/traits.hpp>

namespace troupe {

/// The base of an entity class `Self` whose state is a `State`.
///
///     struct counter : troupe::entity<counter, Count> {
///       static constexpr auto name = "counter";
///       using api = troupe::messages<Add>;
///       Count on(const Add& m) {
///         edit().set_total(state().total() + m.by());
///         return state();
///       }
///     };
///
/// A handler is a transaction: its state change, messages, timers, effects and
/// reply are committed together, or not at all. The handlers of one key run one
/// at a time, and must neither block nor do I/O.
///
/// A protobuf state is changed through `edit`. Any other class is an object,
/// which stays in memory and is changed through `persist`. It has these public
/// members:
///
///     Result apply(const Event&); // for each type; a key may precede it
///     Snapshot save() const;      // a protobuf message, or a std::string
///     void load(const Snapshot&);
///     std::size_t memory() const; // optional: the bytes that it takes
///
/// `apply` must depend only on its arguments and the state, because each load
/// repeats it.
template <class Self, class State>
class entity : public entities::object_members<Self, State> {
  using state_value = typename entities::state_traits<State>::value;

public:
  using state_type = State;

  /// Messages that any caller may send.
  using api = messages<>;
  /// Messages that only entities, timers, effects and procedures may send.
  using internal = messages<>;
  /// The functions that `perform` may start.
  using effects = functions<>;

protected:
  const std::string& key() const { return turn_->key; }
  wall_time now() const { return turn_->now; }
  /// The time from this handler's start until its caller's deadline. None if
  /// nobody waits for the reply.
  std::optional<std::chrono::milliseconds> time_left() const {
    return turn_->time_left;
  }
  /// The lowest release number among the cluster's members.
  std::uint32_t cluster_release() const { return turn_->release; }
  /// The trace context of this handler. Its messages and effects inherit it.
  const trace_context& trace() const { return turn_->trace; }

  const state_value& state() const { return *state_; }
  state_value& edit() {
    static_assert(!entities::has_objects<entity>,
                  "only events change an object: use persist(event)");
    turn_->edited = true;
    return *state_;
  }
  template <class Key, class Value>
  map_reader<Key, Value> state(map_of<Key, Value> map) const {
    return {entities::open_map(*turn_, map), map};
  }
  template <class Key, class Value>
  map_editor<Key, Value> edit(map_of<Key, Value> map) {
    return {entities::open_map(*turn_, map), map};
  }
  /// Deletes the state, all maps and all timers.
  void erase() {
    turn_->erase();
    if constexpr (entities::has_objects<entity>)
      follow_object();
    else
      state_->Clear();
  }

  /// The message takes effect exactly once, and in order with this entity's
  /// other messages to the same receiver.
  template <class E, class M>
  void send(std::string_view to, const M& message) {
    entities::check_one_way<E, M>();
    (void)&entities::notes_receiver<Self, E>;
    post(entities::target_kind::entity, E::name, to, message);
  }

  /// Sends `(to, message)` to a region of partition actors or to a named
  /// outlet, in order, and repeats it until the receiver answers without error.
  template <entities::protobuf_message M>
  void send_to(std::string_view target, std::string_view to, const M& message) {
    post(entities::target_kind::actor, target, to, message);
  }

  /// After the commit, runs the function in `effects` that takes this request:
  /// on threads of its own, and again with backoff while it throws. Its result
  /// arrives exactly once, as a message to this entity.
  template <class M>
  void perform(const M& request) {
    using result = entities::effect_result<Self, M>;
    if constexpr (!std::is_void_v<result>)
      entities::check_one_way<Self, result>();
    post(entities::target_kind::effect, entities::name_of<M>(), key(), request);
  }

  /// Starts a job: after the commit, calls a procedure or handler of `E`, and
  /// resumes it after any outage. Its reply, if it has one, or else a
  /// `JobFailed` arrives exactly once, as a message to this entity.
  template <class E, class M>
  void perform(std::string_view to, const M& request) {
    using result = typename entities::result_of<E, M>::value;
    entities::check_accepts<E, M>();
    static_assert(entities::accepts<Self, JobFailed>,
                  "an entity that starts jobs must have troupe::JobFailed in "
                  "its `internal` list");
    entities::check_one_way<Self, JobFailed>();
    if constexpr (!std::is_void_v<result>)
      entities::check_one_way<Self, result>();
    (void)&entities::notes_receiver<Self, E>;
    turn_->send(entities::target_kind::effect, entities::name_of<M>(), key(),
                entities::job_type,
                entities::encode_job(E::name, to, request, now()));
  }

  /// Sends the message to this entity once, at or after that time. Replaces
  /// the timer of the same name.
  template <class M>
  void set_timer(std::string_view timer, wall_time at, const M& message) {
    add_timer(timer, at, {}, message);
  }
  template <class M>
  void set_timer(std::string_view timer, calls::timer_span delay,
                 const M& message) {
    add_timer(timer, now() + delay.value, {}, message);
  }
  /// Fires after each period. Periods missed in an outage fire once together.
  template <class M>
  void set_repeating_timer(std::string_view timer, calls::timer_span period,
                           const M& message) {
    add_timer(timer, now() + period.value, period.as_period(), message);
  }
  void cancel_timer(std::string_view timer) { turn_->cancel_timer(timer); }

private:
  friend struct entities::typed_api<Self>;
  friend class publishing_entity<Self, State>;
  friend class entities::object_members<Self, State>;

  void follow_object() {
    state_ = static_cast<state_value*>(turn_->own_object().get().state());
  }

  template <class M>
  void post(entities::target_kind kind, std::string_view target,
            std::string_view to, const M& message) {
    turn_->send(kind, target, to, entities::name_of<M>(),
                entities::encode(message));
  }

  template <class M>
  void add_timer(std::string_view timer, wall_time due,
                 std::chrono::milliseconds period, const M& message) {
    entities::check_one_way<Self, M>();
    turn_->set_timer(timer, due, period, entities::name_of<M>(),
                     entities::encode(message));
  }

  entities::turn* turn_ = nullptr;
  state_value* state_ = nullptr;
};

} // namespace troupe
