#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <troupe/actors/partition/partition_context.hpp>

namespace troupe {

/// Runs the constructors of partitions' actors, one at a time: those of owners
/// in order, then those of standbys. They are users' code, and a lease must not
/// wait for them.
///
/// Out:     `wake` is called when `take` has something after it had nothing.
/// Errors:  what a constructor throws is in `made::why`.
/// Threads: one caller; has one of its own from the first order on. Without
///          `own_thread` the caller's does the work.
class actor_maker {
public:
  struct made {
    partition_key key;
    troupe::epoch epoch; // none: a standby
    caf::actor actor;    // null: see `why`
    std::string why;
  };
  struct at_work {
    partition_key key;
    std::chrono::steady_clock::time_point since;
  };

  actor_maker(caf::actor_system& sys, bool own_thread)
      : sys_(sys), own_thread_(own_thread) {}
  ~actor_maker() { end(); }
  actor_maker(const actor_maker&) = delete;
  actor_maker& operator=(const actor_maker&) = delete;
  actor_maker(actor_maker&&) = delete;
  actor_maker& operator=(actor_maker&&) = delete;

  /// Before the first order.
  void tell(std::function<void()> wake) { wake_ = std::move(wake); }
  void order(partition_factory make, partition_context with);
  /// Unless it has begun, it is `made` without an actor.
  void cancel(partition_key key, epoch at);
  std::vector<made> take();
  std::optional<at_work> busy() const;
  /// Waits for the constructor that runs, and begins no other.
  void end();

private:
  struct job {
    partition_factory make;
    partition_context with;
  };

  void run();
  void perform(job what);
  void hand_over(std::unique_lock<std::mutex> guard, made what);

  caf::actor_system& sys_;
  bool own_thread_;
  std::function<void()> wake_;
  mutable std::mutex mutex_; // guards what follows
  std::condition_variable changed_;
  std::deque<job> owners_;
  std::deque<job> standbys_;
  std::vector<made> done_;
  std::optional<at_work> busy_;
  bool ends_ = false;
  std::thread thread_; // the caller's to touch
};

} // namespace troupe
