#include <troupe/actors/scheduling/blocking_pool.hpp>

#include <caf/actor_system.hpp>
#include <caf/logger.hpp>
#include <caf/resumable.hpp>

#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe {

blocking_pool::blocking_pool(caf::actor_system& sys, std::size_t threads)
    : caf::execution_unit(&sys) {
  for (std::size_t i = 0; i < threads; ++i)
    threads_.emplace_back([this] { run(); });
}

blocking_pool::~blocking_pool() {
  {
    std::lock_guard guard{mutex_};
    ends_ = true;
  }
  changed_.notify_all();
  for (auto& one : threads_)
    one.join();
}

void blocking_pool::exec_later(caf::resumable* job) {
  {
    std::lock_guard guard{mutex_};
    jobs_.push_back(job);
  }
  changed_.notify_one();
}

caf::resumable* blocking_pool::take() {
  std::unique_lock guard{mutex_};
  changed_.wait(guard, [this] { return ends_ || !jobs_.empty(); });
  if (jobs_.empty())
    return nullptr;
  auto* job = jobs_.front();
  jobs_.pop_front();
  return job;
}

void blocking_pool::run() {
  name_thread("troupe.blocking");
  CAF_SET_LOGGER_SYS(&system());
  const hooked_thread hooks{system()};
  // Actors keep their last context, so it must outlive this pool. It passes
  // the jobs that they cause to the workers.
  auto* context = system().dummy_execution_unit();
  while (auto* job = take()) {
    if (job->resume(context, 1) == caf::resumable::resume_later)
      exec_later(job); // it keeps its reference
    else
      intrusive_ptr_release(job);
  }
}

} // namespace troupe
