#include <troupe/actors/scheduling/job_batch.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/logger.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>

namespace troupe {

namespace {

constexpr std::size_t pause_max = 1024;

// An actor that always has something to do goes on with the workers.
constexpr std::size_t messages_max = 256;

// After so many it says that it is through with some.
constexpr std::size_t jobs_each = 32;

// Handlers are slow if it has come to no more, or one goes on for so long.
constexpr std::size_t jobs_of_slow_ones = 8;
constexpr auto slow_one = std::chrono::milliseconds{1};

// Up to so many jobs leave the thread time for more.
constexpr std::size_t few_jobs = 4;
constexpr std::size_t sequels_max = 16;

constexpr std::chrono::steady_clock::time_point not_yet{};
constexpr auto any_number = std::numeric_limits<std::size_t>::max();

// A blocking actor that a job has begun keeps its context, in another thread.
thread_local job_batch* runs_here = nullptr;

} // namespace

// More are worth waking a worker, where there are processors for it. Of two the
// other one belongs to whoever sends so much.
std::size_t job_batch::default_max() {
  constexpr std::size_t few = 64;
  return usable_processors() > 2 ? few : any_number;
}

// A large batch of quick messages is not slow. Without a free processor, the
// workers would take twice as long for it.
std::chrono::nanoseconds job_batch::expected_time() const {
  constexpr std::chrono::microseconds quick_message{10};
  constexpr std::uint64_t counted_max = 500;
  return jobs_max_ == any_number
             ? quick_message * std::min(recent_messages_, counted_max)
             : std::chrono::nanoseconds{};
}

void job_batch::runner::exec_later(caf::resumable* job) {
  if (runs_here && &runs_here->system() == &system())
    runs_here->caused(job);
  else
    system().scheduler().enqueue(job);
}

job_batch::job_batch(caf::actor_system& sys, std::size_t jobs_max)
    : caf::execution_unit(&sys),
      queue_(run_queue::of(sys)),
      throughput_(std::min(sys.scheduler().max_throughput(), messages_max)),
      jobs_max_(jobs_max),
      context_(runner::of(sys)) {
}

void job_batch::put(std::span<caf::resumable* const> jobs) {
  if (queue_)
    return queue_->put(jobs);
  for (auto* job : jobs)
    system().scheduler().enqueue(job);
}

// A worker that is woken for each would take the processor each time.
void job_batch::caused(caf::resumable* job) {
  queue_->put_quietly(job);
  if (caused_++ == 0 || handed_over_.load() != not_yet)
    put({});
}

void job_batch::flush() {
  if (!waiting_.empty())
    put(waiting_);
  waiting_.clear();
  if (auto task = has_wait_ ? take_wait() : nullptr)
    task(false);
}

void job_batch::follow_current() {
  auto* first = runs_here;
  if (!first || &first->system() != &system()
      || waiting_.size() > first->sequels_left_)
    return;
  first->sequels_left_ -= waiting_.size();
  std::lock_guard guard{first->mutex_};
  if (first->handed_over_.load() != not_yet)
    return;
  first->sequels_.insert(first->sequels_.end(), waiting_.begin(),
                         waiting_.end());
  waiting_.clear();
}

job_batch* job_batch::current() {
  return runs_here;
}

bool job_batch::offer_wait(short_wait& task) {
  bool is_own = runs_here == this;
  if ((!is_own && running_.load(std::memory_order_acquire))
      || std::exchange(jobs_since_offer_, 0) > few_jobs)
    return false;
  std::lock_guard guard{mutex_};
  if (wait_ || (is_own && handed_over_.load() != not_yet))
    return false;
  wait_ = std::move(task);
  has_wait_ = true;
  return true;
}

auto job_batch::take_wait() -> short_wait {
  std::lock_guard guard{mutex_};
  has_wait_ = false;
  return std::exchange(wait_, nullptr);
}

caf::resumable* job_batch::take_sequel() {
  std::lock_guard guard{mutex_};
  if (sequels_.empty())
    return nullptr;
  auto* first = sequels_.front();
  sequels_.erase(sequels_.begin());
  return first;
}

bool job_batch::continues() {
  if (!has_wait_ || running_.load(std::memory_order_acquire))
    return false;
  jobs_.clear();
  begin(run_kind::wait);
  return true;
}

link::deferred_work* job_batch::take() {
  if (waiting_.empty())
    return continues() ? this : nullptr;
  if (overdue_.exchange(false, std::memory_order_relaxed))
    to_workers_ = pause_ = std::min(pause_ * 2 + 2, pause_max);
  bool away = running_.load(std::memory_order_acquire);
  if (away || to_workers_ > 0 || waiting_.size() > jobs_max_) {
    to_workers_ -= !away && to_workers_ > 0;
    if (!away)
      jobs_since_offer_ += waiting_.size();
    flush();
    return nullptr;
  }
  pause_ -= pause_ > 0;
  jobs_.swap(waiting_);
  waiting_.clear();
  begin(run_kind::jobs);
  return this;
}

void job_batch::begin(run_kind kind) {
  kind_ = kind;
  begun_.store(0, std::memory_order_relaxed);
  handed_over_.store(not_yet, std::memory_order_relaxed);
  running_.store(true, std::memory_order_relaxed);
}

void job_batch::resume(caf::resumable* job) {
  ++jobs_since_offer_;
  if (job->resume(&context_, throughput_) == caf::resumable::resume_later)
    put({&job, 1}); // it keeps its reference
  else
    intrusive_ptr_release(job);
}

void job_batch::run() {
  if (kind_ == run_kind::wait) {
    if (auto task = take_wait())
      task(true);
    return running_.store(false, std::memory_order_release);
  }
  CAF_SET_LOGGER_SYS(&system());
  after_messages::begin();
  runs_here = this;
  auto handled_before = run_queue::handled_here();
  sequels_left_ = jobs_.size() <= few_jobs ? sequels_max : 0;
  for (;;) {
    auto i = begun_.fetch_add(1, std::memory_order_relaxed);
    if (i >= jobs_.size())
      break;
    if (i % jobs_each == 0)
      after_messages::through();
    if (i + 2 < jobs_.size())
      warm_job(jobs_[i + 2]);
    resume(jobs_[i]);
  }
  sequels_left_ = 0;
  while (auto* job = take_sequel())
    resume(job);
  after_messages::end();
  runs_here = nullptr;
  recent_messages_ = std::max(run_queue::handled_here() - handled_before,
                              recent_messages_ * 7 / 8);
  if (std::exchange(caused_, 0) > 1)
    put({});
  if (auto at = handed_over_.load();
      at != not_yet && std::chrono::steady_clock::now() - at > slow_one)
    overdue_.store(true, std::memory_order_relaxed);
  running_.store(false, std::memory_order_release);
}

void job_batch::hand_over() {
  handed_over_ = std::chrono::steady_clock::now();
  auto i = begun_.exchange(jobs_.size(), std::memory_order_relaxed);
  if (i <= jobs_of_slow_ones && kind_ == run_kind::jobs)
    overdue_.store(true, std::memory_order_relaxed);
  put(std::span{jobs_}.subspan(std::min(i, jobs_.size())));
  while (auto* job = take_sequel())
    put({&job, 1});
  if (auto task = take_wait())
    task(false);
}

} // namespace troupe
