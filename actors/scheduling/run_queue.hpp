#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <span>
#include <vector>

#include <troupe/actors/scheduling/posix_semaphore.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace caf {

class actor_system;
class resumable;

} // namespace caf

namespace troupe {

/// It runs next. Nearly all jobs are actors, which lie around this part of
/// them.
inline void warm_job(const caf::resumable* job) {
  constexpr std::uintptr_t before = 224, behind = 1088;
  prefetch(reinterpret_cast<const void*>(reinterpret_cast<std::uintptr_t>(job)
                                         - before),
           before + behind);
}

/// The run queue of an actor system's workers.
///
/// What a small job causes waits for the worker that runs it, whose cache has
/// all that it needs: elsewhere it would cost several times as much. All other
/// jobs are for everybody. A worker is judged by its last ones, since nobody
/// knows how long the next will take. Both lists are first in, first out, and
/// take turns at each worker.
///
/// Waking a thread costs more than running a small message, too, so it is done
/// only when it helps. A worker without a job looks on for a moment before it
/// sleeps. While one looks, or while those that run can be expected back at
/// once, nobody is woken. Should one of them not come back soon, a sleeper on
/// patrol finds what waits, within two of its rounds, half a millisecond, for
/// each worker whose job does not end.
///
/// Threads: any may put; a worker takes.
class run_queue {
  // Grows to what was needed at most.
  class ring {
  public:
    std::size_t size() const { return end_ - begin_; }
    void push(caf::resumable* job);
    caf::resumable* front() { return jobs_[begin_ & (jobs_.size() - 1)]; }
    caf::resumable* pop() { return jobs_[begin_++ & (jobs_.size() - 1)]; }

  private:
    std::vector<caf::resumable*> jobs_ = std::vector<caf::resumable*>(1024);
    std::size_t begin_ = 0; // both only grow
    std::size_t end_ = 0;
  };

  class alignas(64) job_list {
  public:
    void put(std::span<caf::resumable* const> jobs);
    caf::resumable* take(); // null: it is empty
    std::size_t size() const { return size_; }

  private:
    std::mutex mutex_; // guards the ring
    ring jobs_;
    std::atomic<std::size_t> size_{0};
  };

public:
  /// One that takes.
  class worker {
    friend class run_queue;
    struct sum {
      std::chrono::steady_clock::time_point at;
      std::uint64_t count = 0; // jobs and their messages
    };
    std::uint64_t count_turn();
    sum sum_now() const;
    void judge();

    job_list own_;
    bool known_ = false;
    std::atomic<bool> running_{false};    // the job that it took last
    std::atomic<std::uint64_t> turns_{0}; // rises with each job
    std::uint64_t seen_ = 0;              // that, by the last patrol
    std::uint64_t counted_ = 0;           // the same, by the last census
    std::atomic<bool> dismissed_{false};
    sum judged_;
    int not_small_ = 0;     // so often in turn
    bool own_first_ = true; // its own jobs, or those for everybody
    // One each: whoever is woken need not take a lock, and it is always the one
    // that has slept least, whose caches are warm.
    posix_semaphore wake_;
  };

  /// Null: the system has another scheduler.
  static run_queue* of(caf::actor_system& sys);

  /// The job that this thread runs has handled so many messages.
  static void handled(std::size_t messages) { messages_ += messages; }
  /// The sum of those in this thread.
  static std::uint64_t handled_here() { return messages_; }

  void put(caf::resumable* job) { put({&job, 1}); }
  void put(std::span<caf::resumable* const> jobs);
  /// Nobody is woken for it before the next `put`, which may be of no jobs.
  void put_quietly(caf::resumable* job) { common_.put({&job, 1}); }
  /// Caused by a job of the worker. In another thread, as that of a blocking
  /// actor which it has begun, this is the same as `put`.
  void put(caf::resumable* job, worker& by);
  /// Waits until there is one. The job taken before it is done. Null: the
  /// worker is dismissed, and must leave.
  caf::resumable* take(worker& who);
  /// The worker's next `take` returns null.
  void dismiss(worker& who);

  struct census {
    std::size_t available = 0; // workers that are idle or have begun a new job
    bool has_waiting_jobs = false;
  };
  /// Compares the workers with the previous call.
  census take_census();

  /// The worker takes no more.
  void leave(worker& who);
  /// Null: there is none that is for everybody.
  caf::resumable* try_take() { return common_.take(); }

private:
  caf::resumable* next(worker& who);
  caf::resumable* look(worker& who);
  void sleep(worker& who);
  void steal(worker& who, bool from_busy);
  void patrol_if_due(worker& who);
  void wake_if_needed();
  void wake_one();
  bool own_jobs_wait();

  inline static thread_local std::uint64_t messages_ = 0;
  inline static thread_local worker* mine_ = nullptr; // runs in this thread

  job_list common_;
  // Workers: with a job; awake without one. All others sleep.
  alignas(64) std::atomic<std::size_t> running_{0};
  std::atomic<std::size_t> looking_{0};
  std::atomic<std::size_t> sleeping_{0};
  std::atomic<bool> patrolled_{false}; // a sleeper looks now and then
  std::atomic<std::chrono::steady_clock::time_point> last_patrol_{};
  alignas(64) std::mutex sleep_mutex_; // guards what follows
  std::vector<worker*> workers_;
  std::vector<worker*> sleepers_; // whom nobody has woken yet
};

} // namespace troupe
