#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include <caf/execution_unit.hpp>
#include <caf/fwd.hpp>

#include <troupe/cluster/link/transport.hpp>

namespace troupe {

class run_queue;

/// Actors that have got something to do by what a link's thread has read. That
/// thread runs them itself: a small message is done before another thread would
/// be awake, and what it needs is in this processor's cache.
///
/// If that took too long (`hand_over`), and not just since there were many,
/// the workers get the next two batches,
/// and twice as many each time that it happens again soon: where handlers block
/// or compute for milliseconds, the link's thread hardly ever waits for them.
///
/// A small batch means that the thread has little else to do. It then takes on
/// some more work: see `follow_current` and `offer_wait`.
///
/// In:      `exec_later`, as CAF calls it for whoever enqueues with this.
/// Threads: one at a time; `hand_over` from another one while that `run`s.
class job_batch final : public caf::execution_unit, public link::deferred_work {
public:
  /// More than `jobs_max` at once are never taken.
  explicit job_batch(caf::actor_system& sys,
                     std::size_t jobs_max = default_max());
  ~job_batch() override { flush(); }

  void exec_later(caf::resumable* job) override { waiting_.push_back(job); }
  /// The scheduler's workers do them.
  void flush();
  /// To be run by the caller. Null: there is nothing, or the workers do it,
  /// since there is much and they have processors of their own, or since an
  /// earlier batch still runs.
  link::deferred_work* take();

  void run() override;
  void hand_over() override;
  bool continues() override;
  /// Zero if the workers have processors of their own.
  std::chrono::nanoseconds expected_time() const override;

  /// The batch that this thread runs, if any.
  static job_batch* current();
  /// If that batch is small, it runs this one's jobs after its own.
  void follow_current();
  /// Its argument says whether it may block.
  using short_wait = std::function<void(bool)>;
  /// Takes the task, unless many jobs have run since the last offer. The link's
  /// thread then runs it after the batch's jobs and frames.
  bool offer_wait(short_wait& task);

  /// The context of the actors that batches run. An actor keeps its last
  /// context, so this belongs to the scheduler, which outlives all nodes.
  class runner final : public caf::execution_unit {
  public:
    using execution_unit::execution_unit;
    static caf::execution_unit& of(caf::actor_system& sys);
    void exec_later(caf::resumable* job) override;
  };

private:
  enum class run_kind { jobs, wait };

  static std::size_t default_max();
  void put(std::span<caf::resumable* const> jobs);
  void caused(caf::resumable* job);
  void begin(run_kind kind);
  void resume(caf::resumable* job);
  caf::resumable* take_sequel();
  short_wait take_wait();

  run_queue* queue_ = nullptr; // null: of another scheduler
  std::size_t throughput_;     // messages that an actor may take in turn
  std::size_t jobs_max_;
  caf::execution_unit& context_; // of its jobs
  std::vector<caf::resumable*> waiting_;
  run_kind kind_ = run_kind::jobs;    // of the last `take`
  std::vector<caf::resumable*> jobs_; // likewise
  std::atomic<std::size_t> begun_{0}; // of them
  std::atomic<bool> running_{false};
  std::size_t caused_ = 0; // jobs, by them
  // When the rest went to the workers; zero: it has not.
  std::atomic<std::chrono::steady_clock::time_point> handed_over_{};
  std::atomic<bool> overdue_{false};
  std::size_t to_workers_ = 0; // so many batches from now on
  std::size_t pause_ = 0;      // how many those were, less one for each since
  std::size_t sequels_left_ = 0;
  std::size_t jobs_since_offer_ = 0;
  std::uint64_t recent_messages_ = 0; // a decaying maximum of the batches

  std::mutex mutex_;                     // guards the rest
  std::vector<caf::resumable*> sequels_; // see `follow_current`
  short_wait wait_;
  std::atomic<bool> has_wait_{false};
};

} // namespace troupe
