#include <troupe/actors/scheduling/spare_workers.hpp>

#include <caf/logger.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe {

class spare_workers::spare final : public caf::execution_unit {
public:
  enum class state : std::uint8_t { unused, working, dismissed };

  spare(caf::actor_system& system, run_queue& jobs)
      : execution_unit(&system), jobs_(jobs) {}

  void exec_later(caf::resumable* job) override { jobs_.put(job, worker_); }

  state now() const { return state_; }

  void start() {
    join();
    thread_ = std::thread{[this] { run(); }};
    state_ = state::working;
  }

  void dismiss() {
    state_ = state::dismissed;
    jobs_.dismiss(worker_);
  }

  void join() {
    if (thread_.joinable())
      thread_.join();
  }

private:
  void run() {
    name_thread("troupe.spare");
    CAF_SET_LOGGER_SYS(&system());
    const hooked_thread hooks{system()};
    auto messages_max = system().scheduler().max_throughput();
    while (auto* job = jobs_.take(worker_)) {
      if (job->resume(this, messages_max) == caf::resumable::resume_later)
        exec_later(job); // it keeps its reference
      else
        intrusive_ptr_release(job);
    }
    jobs_.leave(worker_);
    state_ = state::unused;
  }

  run_queue& jobs_;
  run_queue::worker worker_;
  std::atomic<state> state_{state::unused};
  std::thread thread_;
};

spare_workers::spare_workers(caf::actor_system& system, run_queue& jobs)
    : system_(system),
      jobs_(jobs),
      watcher_([this, stopped = stop_.get_future()] {
        name_thread("troupe.watch");
        watch(stopped);
      }) {
}

spare_workers::~spare_workers() {
  stop();
}

void spare_workers::stop() {
  if (!watcher_.joinable())
    return;
  stop_.set_value();
  watcher_.join();
  for (auto& one : spares_)
    one.dismiss();
  for (auto& one : spares_)
    one.join();
}

void spare_workers::watch(const std::future<void>& stopped) {
  while (stopped.wait_for(period) == std::future_status::timeout) {
    auto [available, has_waiting_jobs] = jobs_.take_census();
    if (available == 0 && has_waiting_jobs)
      add_one();
    else if (available > system_.scheduler().num_workers())
      dismiss_one();
  }
}

void spare_workers::add_one() try {
  auto unused = std::ranges::find(spares_, spare::state::unused, &spare::now);
  if (unused != spares_.end())
    unused->start();
  else if (spares_.size() < count_max)
    spares_.emplace_back(system_, jobs_).start();
} catch (const std::system_error&) {
  return; // the process is out of threads; the next census tries again
}

void spare_workers::dismiss_one() {
  auto found = std::ranges::find(spares_, spare::state::working, &spare::now);
  if (found != spares_.end())
    found->dismiss();
}

} // namespace troupe
