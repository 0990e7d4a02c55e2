#include <troupe/actors/scheduling/module.hpp>

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/policy/unprofiled.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/scheduling/actor_timers.hpp>
#include <troupe/actors/scheduling/hooked_thread.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>
#include <troupe/actors/scheduling/run_soon.hpp>
#include <troupe/actors/scheduling/spare_workers.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe {

namespace {

/// What caf::scheduler::coordinator and worker ask for.
class run_queue_policy : public caf::policy::unprofiled {
public:
  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {}
    run_queue jobs;
  };
  struct worker_data {
    explicit worker_data(caf::scheduler::abstract_coordinator*) {}
    worker_data(const worker_data&) {} // of one that says only how to begin
    run_queue::worker known;
  };

  template <class Coordinator>
  void central_enqueue(Coordinator* self, caf::resumable* job) {
    d(self).jobs.put(job);
  }
  template <class Worker>
  void external_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).jobs.put(job);
  }
  template <class Worker>
  void internal_enqueue(Worker* self, caf::resumable* job) {
    d(self->parent()).jobs.put(job, d(self).known);
  }
  template <class Worker>
  void resume_job_later(Worker* self, caf::resumable* job) {
    d(self->parent()).jobs.put(job, d(self).known);
  }
  template <class Worker>
  caf::resumable* dequeue(Worker* self) {
    return d(self->parent()).jobs.take(d(self).known);
  }
  template <class Worker>
  void before_shutdown(Worker* self) {
    d(self->parent()).jobs.leave(d(self).known);
  }
  template <class Worker, class F>
  void foreach_resumable(Worker*, F) {}
  template <class Coordinator, class F>
  void foreach_central_resumable(Coordinator* self, F f) {
    while (auto* job = d(self).jobs.try_take())
      f(job);
  }
};

class run_queue_coordinator
    : public caf::scheduler::coordinator<run_queue_policy> {
public:
  using super = caf::scheduler::coordinator<run_queue_policy>;
  using super::super;

  void init(caf::actor_system_config& config) override {
    auto set_default = [&](caf::string_view name, std::size_t value) {
      if (!caf::get_if<std::size_t>(&config, name))
        config.set(name, value);
    };
    set_default("scheduler.max-threads",
                std::max<std::size_t>(2, usable_processors()));
    // With so few, actors whose mailboxes are never empty would have them all.
    set_default("scheduler.max-throughput", 256);
    if (caf::get<std::size_t>(config, "scheduler.max-threads") == 0)
      config.set("scheduler.max-threads", 1); // as half of one processor
    add_error_category(config);
    super::init(config);
  }

  actor_timers& clock() noexcept override { return timers_; }

  job_batch::runner batch_context{&system()};

protected:
  void start() override {
    super::start();
    if (num_workers() > 1) // with one, a program may rely on serial execution
      spares_.emplace(system(), data().jobs);
    thread_ = std::thread{[this] {
      name_thread("troupe.timers");
      run_soon(5);
      const hooked_thread hooks{system()};
      timers_.run();
    }};
  }
  void stop() override {
    if (spares_) // a spare must not take a worker's shutdown job
      spares_->stop();
    timers_.stop();
    thread_.join();
    super::stop();
    timers_.cancel_all();
  }

private:
  actor_timers timers_;
  std::optional<spare_workers> spares_;
  std::thread thread_;
};

} // namespace

} // namespace troupe

// As CAF's own, which besides looks for each job whether it is an actor, for
// the sake of log lines: a walk through the bases of every actor that runs.
template <>
void caf::scheduler::worker<troupe::run_queue_policy>::run() {
  CAF_SET_LOGGER_SYS(&system());
  const troupe::signal_stack stack;
  for (;;) {
    auto* job = policy_.dequeue(this);
    switch (job->resume(this, max_throughput_)) {
    case resumable::resume_later: // it keeps its reference
      policy_.resume_job_later(this, job);
      break;
    case resumable::done:
    case resumable::awaiting_message:
      intrusive_ptr_release(job);
      break;
    case resumable::shutdown_execution_unit:
      policy_.before_shutdown(this);
      return;
    }
  }
}

namespace troupe {

run_queue* run_queue::of(caf::actor_system& sys) {
  auto* ours = dynamic_cast<run_queue_coordinator*>(&sys.scheduler());
  return ours ? &ours->data().jobs : nullptr;
}

actor_timers* actor_timers::of(caf::actor_system& sys) {
  return dynamic_cast<actor_timers*>(&sys.clock());
}

caf::execution_unit& job_batch::runner::of(caf::actor_system& sys) {
  auto* ours = dynamic_cast<run_queue_coordinator*>(&sys.scheduler());
  if (!ours)
    return *sys.dummy_execution_unit();
  return ours->batch_context;
}

caf::actor_system::module* module::make(caf::actor_system& sys,
                                        caf::detail::type_list<>) {
  return new run_queue_coordinator(sys);
}

} // namespace troupe
