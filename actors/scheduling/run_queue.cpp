#include <troupe/actors/scheduling/run_queue.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

#include <troupe/actors/scheduling/after_messages.hpp>

namespace troupe {

namespace {

// How often a worker looks again before it sleeps: some microseconds, about
// what waking it would cost.
constexpr int looks_max = 100;

// So many jobs for each that runs are too many to wait for it.
constexpr std::size_t backlog = 8;

constexpr auto patrol_interval = std::chrono::microseconds{250};
constexpr int idle_patrols_max = 40; // then it sleeps like the others

// After so many messages a worker is judged, and goes on with the other list.
constexpr std::uint64_t messages_each = 32;

// What a message costs more if another worker takes it, about: not worth it for
// smaller ones. A thread may also have been stopped for a while: that is no
// sign of anything unless it happens so often.
constexpr auto small_max = std::chrono::microseconds{1};
constexpr int not_small_max = 4;

void relax() {
#if defined(__x86_64__) || defined(__i386__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("yield");
#endif
}

// It is held for some nanoseconds: sleeping for it would cost more.
std::unique_lock<std::mutex> lock(std::mutex& x) {
  for (int i = 0; i < 100; ++i) {
    std::unique_lock guard{x, std::try_to_lock};
    if (guard)
      return guard;
    relax();
  }
  return std::unique_lock{x};
}

} // namespace

void run_queue::ring::push(caf::resumable* job) {
  if (size() == jobs_.size()) {
    std::vector<caf::resumable*> larger(jobs_.size() * 2);
    auto count = size();
    for (std::size_t i = 0; i < count; ++i)
      larger[i] = pop();
    jobs_.swap(larger);
    begin_ = 0;
    end_ = count;
  }
  jobs_[end_++ & (jobs_.size() - 1)] = job;
}

void run_queue::job_list::put(std::span<caf::resumable* const> jobs) {
  auto guard = lock(mutex_);
  for (auto* job : jobs)
    jobs_.push(job);
  size_ = jobs_.size();
}

caf::resumable* run_queue::job_list::take() {
  if (size_ == 0)
    return nullptr;
  auto guard = lock(mutex_);
  if (jobs_.size() == 0)
    return nullptr;
  auto* job = jobs_.pop();
  size_ = jobs_.size();
  auto* next = jobs_.size() > 0 ? jobs_.front() : nullptr;
  guard.unlock();
  if (next)
    warm_job(next);
  return job;
}

std::uint64_t run_queue::worker::count_turn() {
  auto turn = turns_.load(std::memory_order_relaxed) + 1;
  turns_.store(turn, std::memory_order_relaxed);
  return turn;
}

auto run_queue::worker::sum_now() const -> sum {
  return {std::chrono::steady_clock::now(),
          turns_.load(std::memory_order_relaxed) + messages_};
}

// What it did since the last time: was it small?
void run_queue::worker::judge() {
  auto now = sum_now();
  auto last = std::exchange(judged_, now);
  bool small = now.at - last.at < (now.count - last.count) * small_max;
  not_small_ = small ? 0 : not_small_ + 1;
}

// All orders are sequentially consistent: a put first shows its job and then
// looks at the workers; a worker first shows that it sleeps, that it found a
// job or that it is not on patrol any more, and then looks for others. So one
// of the two sees the other.
void run_queue::put(std::span<caf::resumable* const> jobs) {
  common_.put(jobs);
  wake_if_needed();
}

void run_queue::put(caf::resumable* job, worker& by) {
  if (&by != mine_ || by.not_small_ >= not_small_max)
    return put(job);
  by.own_.put({&job, 1});
  if (!patrolled_ && looking_ == 0 && sleeping_ > 0)
    wake_one();
}

// Not if somebody looks already, or will soon.
void run_queue::wake_if_needed() {
  if (looking_ > 0 || sleeping_ == 0)
    return;
  std::size_t waiting = common_.size();
  if (patrolled_ ? waiting > 0 && waiting >= backlog * running_
                 : waiting > 0 || own_jobs_wait())
    wake_one();
}

bool run_queue::own_jobs_wait() {
  std::lock_guard guard{sleep_mutex_};
  return std::any_of(workers_.begin(), workers_.end(),
                     [](auto* one) { return one->own_.size() > 0; });
}

// Messages are counted, not jobs: an actor may have a thousand at a time.
caf::resumable* run_queue::next(worker& who) {
  bool due = who.count_turn() + messages_ - who.judged_.count >= messages_each;
  if (due) {
    after_messages::through();
    who.judge();
    who.own_first_ = !who.own_first_;
  }
  if (due || who.not_small_ > 0)
    patrol_if_due(who);
  auto& first = who.own_first_ ? who.own_ : common_;
  auto& second = who.own_first_ ? common_ : who.own_;
  auto* job = first.take();
  return job ? job : second.take();
}

// Own ones are stolen.
caf::resumable* run_queue::look(worker& who) {
  if (auto* job = who.own_.take())
    return job;
  for (int i = 0; i < looks_max; ++i) {
    if (auto* job = common_.take())
      return job;
    relax();
  }
  return nullptr;
}

caf::resumable* run_queue::take(worker& who) {
  if (who.running_ && !who.dismissed_)
    if (auto* job = next(who))
      return job;
  after_messages::through();
  if (!std::exchange(who.known_, true)) {
    std::lock_guard guard{sleep_mutex_};
    workers_.push_back(&who);
    after_messages::begin();
  }
  mine_ = &who;
  ++looking_;
  if (who.running_.exchange(false))
    --running_;
  patrol_if_due(who);
  caf::resumable* job = nullptr;
  while (!who.dismissed_ && (job = look(who)) == nullptr)
    sleep(who);
  who.running_ = true;
  who.count_turn();
  who.judged_ = who.sum_now();
  ++running_;
  --looking_;
  wake_if_needed(); // it looked in place of those that sleep
  return job;
}

void run_queue::leave(worker& who) {
  mine_ = nullptr;
  after_messages::end();
  who.dismissed_ = false;
  if (who.running_.exchange(false))
    --running_;
  if (std::exchange(who.known_, false)) {
    std::lock_guard guard{sleep_mutex_};
    std::erase(workers_, &who);
  }
  while (auto* job = who.own_.take())
    put(job);
}

void run_queue::dismiss(worker& who) {
  std::lock_guard guard{sleep_mutex_};
  who.dismissed_ = true;
  if (std::erase(sleepers_, &who) == 0)
    return;
  --sleeping_;
  ++looking_;
  who.wake_.release();
}

auto run_queue::take_census() -> census {
  std::lock_guard guard{sleep_mutex_};
  census result{0, common_.size() > 0};
  for (auto* one : workers_) {
    auto turns = one->turns_.load(std::memory_order_relaxed);
    bool is_stuck =
        std::exchange(one->counted_, turns) == turns && one->running_;
    result.available += !is_stuck && !one->dismissed_ ? 1 : 0;
    result.has_waiting_jobs = result.has_waiting_jobs || one->own_.size() > 0;
  }
  return result;
}

// Sleepers patrol, but there may be none, or they are woken all the time.
void run_queue::patrol_if_due(worker& who) {
  auto since = std::chrono::steady_clock::now() - last_patrol_.load();
  if (since < 2 * patrol_interval)
    return;
  std::unique_lock guard{sleep_mutex_, std::try_to_lock};
  if (guard)
    steal(who, false);
}

// With the lock held: all that waits for a worker that has not come back since
// the last time, or else half of what waits for one that is busy.
void run_queue::steal(worker& who, bool from_busy) {
  last_patrol_ = std::chrono::steady_clock::now();
  worker* from = nullptr;
  std::size_t most = 0;
  bool is_stuck = false;
  for (auto* one : workers_) {
    auto turns = one->turns_.load(std::memory_order_relaxed);
    bool stuck = std::exchange(one->seen_, turns) == turns;
    auto size = one->own_.size();
    auto count = stuck ? size : from_busy ? size / 2 : 0;
    if (count > 0 && std::pair{stuck, count} > std::pair{is_stuck, most}) {
      is_stuck = stuck;
      most = count;
      from = one;
    }
  }
  std::vector<caf::resumable*> jobs;
  for (; most > 0; --most)
    if (auto* job = from->own_.take())
      jobs.push_back(job);
  who.own_.put(jobs);
}

// Comes back looking. Whoever wakes it takes it off the sleepers, and counts it
// as awake, at once.
void run_queue::sleep(worker& who) {
  std::unique_lock guard{sleep_mutex_};
  ++sleeping_;
  --looking_;
  sleepers_.push_back(&who);
  bool on_patrol = false;
  int idle = 0;
  for (;;) {
    auto me = std::find(sleepers_.begin(), sleepers_.end(), &who);
    bool for_me =
        common_.size() > 0 && (on_patrol || running_ == 0 || !patrolled_);
    if (me != sleepers_.end()
        && (for_me || who.own_.size() > 0 || who.dismissed_)) {
      sleepers_.erase(me);
      --sleeping_;
      ++looking_;
      break;
    }
    if (!on_patrol && !patrolled_ && running_ > 0)
      on_patrol = patrolled_ = true;
    guard.unlock();
    if (!on_patrol)
      return who.wake_.acquire();
    bool woken = who.wake_.try_acquire_for(patrol_interval);
    guard.lock();
    if (woken)
      break;
    steal(who, true);
    idle = running_ == 0 ? idle + 1 : 0;
    if (idle > idle_patrols_max)
      on_patrol = patrolled_ = false;
  }
  if (on_patrol)
    patrolled_ = false;
}

void run_queue::wake_one() {
  worker* who;
  {
    std::lock_guard guard{sleep_mutex_};
    if (sleepers_.empty())
      return;
    who = sleepers_.back();
    sleepers_.pop_back();
    --sleeping_;
    ++looking_;
  }
  who->wake_.release();
}

} // namespace troupe
