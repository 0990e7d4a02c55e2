#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <troupe/cluster/call/call.hpp>

namespace troupe {

class reply_batch;

/// Runs tasks and replies one at a time, on an actor. Callbacks and procedures
/// run here, so they hold no lock of the data plane.
///
/// Threads: any.
class event_loop {
public:
  using task = std::function<void()>;
  using reply_handler =
      std::function<void(std::uint64_t request, caf::mailbox_element& reply)>;
  /// A callback may destroy the loop and its owner, which sets the flag.
  using batch_handler =
      std::function<void(const reply_batch&, const bool& is_destroyed)>;

  /// Only requests with `reply_batch::mark` need `on_batch`.
  event_loop(caf::actor_system& system, reply_handler on_reply,
             batch_handler on_batch = nullptr);
  ~event_loop();
  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;

  /// Each task runs exactly once. After `stop` it runs inside these functions.
  void post(task next);
  void after(std::chrono::nanoseconds delay, task next);
  /// Runs all remaining tasks without their delays, and `last`.
  void stop(const task& last);

  /// The sender for requests, whose replies bypass CAF's table of open
  /// requests. Null after `stop`.
  caf::strong_actor_ptr address();
  /// The loop that this thread is running, if any.
  static const event_loop* current();
  /// The scheduler context of this thread, if it is running this loop.
  caf::execution_unit* context() const;

private:
  class loop_actor;
  class scope;
  /// Shared with the actor, which may outlive the loop.
  struct shared_state {
    std::recursive_mutex running; // keeps `stop` apart from the actor
    bool is_destroyed = false;    // guarded by it
  };

  void run_posted();
  void run_delayed(std::uint64_t id);

  reply_handler on_reply_;
  batch_handler on_batch_;
  const std::shared_ptr<shared_state> shared_ =
      std::make_shared<shared_state>();
  std::mutex mutex_; // guards the rest
  caf::actor actor_;
  std::vector<task> posted_;
  std::map<std::uint64_t, task> delayed_;
  std::uint64_t last_delayed_ = 0;
};

/// Starts the call, and blocks until its completion has run. Throws on a thread
/// that runs actors or callbacks, where it could wait for itself.
void wait_for_call(calls::call_port& port, calls::call&& request);

} // namespace troupe
