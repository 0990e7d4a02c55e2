#pragma once

#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>

namespace bare {

/// Runs actors in the thread that calls it, in the place of a scheduler.
class own_turns final : public caf::execution_unit {
public:
  explicit own_turns(caf::actor_system& sys) : execution_unit(&sys) {}

  void exec_later(caf::resumable* job) override { jobs_.push_back(job); }

  template <class Actor, class... Ts>
  auto spawn(Ts&&... xs) {
    caf::actor_config here{this};
    return system().spawn_class<Actor, caf::no_spawn_options>(
        here, std::forward<Ts>(xs)...);
  }

  /// Those that have mail now.
  template <class F>
  void run(F after_each) {
    running_.swap(jobs_);
    for (auto* job : running_) {
      job->resume(this, ~std::size_t{0});
      intrusive_ptr_release(job);
      after_each();
    }
    running_.clear();
  }

private:
  std::vector<caf::resumable*> jobs_;
  std::vector<caf::resumable*> running_;
};

} // namespace bare
