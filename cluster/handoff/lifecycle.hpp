#pragma once

#include <array>
#include <cstdint>

#include <troupe/cluster/handoff/stop_waits.hpp>

namespace troupe {

/// The order matters: the predicates of `lifecycle` compare states.
enum class life_state : std::uint8_t {
  standby,         // follows another node's owner
  loading,         // until the first `on_start` has returned
  start_pending,   // the start has failed, and `on_start` will run again
  starting,        // `on_start` awaits responses
  restart_pending, // the same two after a move was rolled back
  restarting,
  running,
  draining,    // finishes its outstanding work
  before_stop, // that hook runs, or awaits responses
  saving,      // `on_save` runs, or the last entries await their commit
  hook_failed, // `before_stop` has thrown: waits for a retry or a rollback
  save_failed, // the same for `on_save`
  returning,   // has saved, and returns its mailbox to the routers
  discarding,  // the same after a kill, without a saved state
  stopped,
};

enum class message_class : std::uint8_t {
  routed,
  direct, // sent to the actor's own address
  timer,  // a one-way message from the actor itself
  response,
  exit,        // an exit signal that the program does not trap
  linked_exit, // the same from a linked actor, which `before_stop` may end
  hook,        // a runtime message that may run user code, or a fence
  callback,    // of `when_kept`
};

enum class admission : std::uint8_t {
  run,
  await_lease, // keeps its place until the lease is extended [INV-GATE-2]
  defer,       // keeps its place until the state changes
  to_router,
  reject,
  ignore,
};

/// The state of one partition actor, and the messages that it may run.
///
/// Invariants: [INV-GATE-2..3] in cluster/README.md.
/// Threads:    none of its own; used inside one actor.
class lifecycle {
public:
  using enum life_state;

  explicit lifecycle(bool is_standby)
      : state_(is_standby ? standby : loading) {}

  life_state state() const { return state_; }
  static bool is_allowed(life_state from, life_state to);

  admission admit(message_class kind, bool has_lease) const {
    auto rule = admissions[static_cast<std::size_t>(state_)]
                          [static_cast<std::size_t>(kind)];
    return rule == admission::await_lease && has_lease ? admission::run : rule;
  }

  // -- events; each asserts its transition ------------------------------------

  void take_over() { enter(loading); }
  void start_hook_returned();
  /// Returns true if this completes a start.
  bool nothing_is_awaited();
  /// Returns true if `on_start` must be retried.
  bool start_failed();
  void drain();
  void call_before_stop() { enter(before_stop); }
  void save() { enter(saving); }
  /// The process ends, so nothing else runs first.
  void save_at_once();
  void stop_failed() { enter(state_ == saving ? save_failed : hook_failed); }
  void retry_stop() { enter(state_ == save_failed ? saving : draining); }
  void roll_back();
  void saved() { enter(returning); }
  void kill() { enter(discarding); }
  void end() { enter(stopped); }

  // -- groups of states -------------------------------------------------------

  bool is_loading() const { return state_ <= loading; }
  bool is_first_start() const { return is_between(start_pending, starting); }
  /// A failed response counts as a failure of `on_start`.
  bool is_in_start() const {
    return is_first_start() || state_ == restarting || drains_start_;
  }
  bool is_serving() const { return is_between(restart_pending, running); }
  bool is_stopping() const { return is_between(draining, save_failed); }
  bool is_finishing() const { return is_between(before_stop, saving); }
  bool has_stop_failed() const { return is_between(hook_failed, save_failed); }
  bool is_ending() const { return state_ >= returning; }

  /// The progress of the current stop. A rollback resets it.
  stop_waits waits;

private:
  static constexpr auto admissions = [] {
    using enum admission;
    constexpr auto lease = await_lease; // runs while the lease holds
    // clang-format off
    return std::array<std::array<admission, 8>, 15>{{
    // routed     direct  timer   response exit   linked  hook   callback
      {defer,     defer,  defer,  defer,  run,    run,    lease, defer},  // standby
      {defer,     defer,  defer,  defer,  run,    run,    lease, defer},  // loading
      {defer,     defer,  defer,  defer,  run,    run,    lease, lease},  // start_pending
      {lease,     lease,  lease,  lease,  run,    run,    lease, lease},  // starting
      {lease,     lease,  lease,  lease,  run,    run,    lease, lease},  // restart_pending
      {lease,     lease,  lease,  lease,  run,    run,    lease, lease},  // restarting
      {lease,     lease,  lease,  lease,  run,    run,    lease, lease},  // running
      {lease,     lease,  lease,  lease,  run,    run,    lease, lease},  // draining
      {defer,     lease,  defer,  lease,  run,    ignore, lease, lease},  // before_stop
      {defer,     lease,  lease,  lease,  run,    ignore, lease, lease},  // saving
      {lease,     lease,  lease,  lease,  run,    ignore, lease, lease},  // hook_failed
      {lease,     lease,  lease,  lease,  run,    ignore, lease, lease},  // save_failed
      {to_router, reject, reject, reject, reject, reject, run,   ignore}, // returning
      {to_router, reject, reject, reject, reject, reject, run,   ignore}, // discarding
      {to_router, reject, reject, reject, reject, reject, run,   ignore}, // stopped
    }};
    // clang-format on
  }();

  bool is_between(life_state first, life_state last) const {
    return first <= state_ && state_ <= last;
  }
  void enter(life_state next);

  life_state state_;
  bool drains_start_ = false; // a stop has begun in the state `restarting`
};

} // namespace troupe
