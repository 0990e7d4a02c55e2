#include <troupe/actors/coordinator/actor_maker.hpp>

#include <algorithm>
#include <exception>
#include <utility>

#include <caf/logger.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe {

void actor_maker::order(partition_factory make, partition_context with) {
  if (!own_thread_)
    return perform({std::move(make), std::move(with)});
  {
    const std::lock_guard guard{mutex_};
    auto& jobs = with.epoch ? owners_ : standbys_;
    jobs.push_back({std::move(make), std::move(with)});
  }
  if (!thread_.joinable())
    thread_ = std::thread{[this] { run(); }};
  changed_.notify_one();
}

void actor_maker::cancel(partition_key key, epoch at) {
  std::unique_lock guard{mutex_};
  auto& jobs = at ? owners_ : standbys_;
  auto found = std::ranges::find_if(jobs, [&](const job& one) {
    return one.with.key == key && one.with.epoch == at;
  });
  if (found == jobs.end())
    return;
  jobs.erase(found);
  hand_over(std::move(guard), {key, at, nullptr, {}});
}

std::vector<actor_maker::made> actor_maker::take() {
  const std::lock_guard guard{mutex_};
  return std::exchange(done_, {});
}

std::optional<actor_maker::at_work> actor_maker::busy() const {
  const std::lock_guard guard{mutex_};
  return busy_;
}

void actor_maker::end() {
  {
    const std::lock_guard guard{mutex_};
    ends_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable())
    thread_.join();
  wake_ = nullptr;
}

void actor_maker::run() {
  name_thread("troupe.spawn");
  CAF_SET_LOGGER_SYS(&sys_);
  const hooked_thread hooks{sys_};
  for (;;) {
    std::unique_lock guard{mutex_};
    changed_.wait(guard, [this] {
      return ends_ || !owners_.empty() || !standbys_.empty();
    });
    if (ends_)
      return;
    auto& jobs = owners_.empty() ? standbys_ : owners_;
    auto next = std::move(jobs.front());
    jobs.pop_front();
    busy_ = at_work{next.with.key, std::chrono::steady_clock::now()};
    guard.unlock();
    perform(std::move(next));
  }
}

void actor_maker::perform(job what) {
  made out{what.with.key, what.with.epoch, nullptr, {}};
  try {
    const partition_scope scope{sys_};
    user_code running{[&out, region = what.with.region](user_call& call) {
      call = {region->plane, region->name, out.key.partition,
              "the constructor"};
    }};
    out.actor = what.make(sys_, std::move(what.with));
    if (!out.actor)
      out.why = "the region's factory made no actor";
  } catch (...) {
    out.why = text_of(error_of(std::current_exception()));
  }
  std::unique_lock guard{mutex_};
  busy_.reset();
  hand_over(std::move(guard), std::move(out));
}

void actor_maker::hand_over(std::unique_lock<std::mutex> guard, made what) {
  done_.push_back(std::move(what));
  const bool is_first = done_.size() == 1;
  guard.unlock();
  if (is_first)
    wake_();
}

} // namespace troupe
