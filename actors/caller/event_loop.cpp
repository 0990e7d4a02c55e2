#include <troupe/actors/caller/event_loop.hpp>

#include <future>
#include <stdexcept>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <troupe/actors/plane/message/reply_batch.hpp>
#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/spawn_from_any_thread.hpp>

namespace troupe {

/// Marks this thread as running a loop.
class event_loop::scope {
public:
  scope(const event_loop* of, shared_state& state, caf::execution_unit* unit)
      : loop(of),
        context(unit),
        guard_(state.running),
        outer_(std::exchange(innermost, this)) {}
  ~scope() { innermost = outer_; }

  static inline thread_local constinit const scope* innermost = nullptr;
  const event_loop* const loop;
  caf::execution_unit* const context;

private:
  std::lock_guard<std::recursive_mutex> guard_;
  const scope* outer_;
};

class event_loop::loop_actor final : public caf::event_based_actor {
public:
  loop_actor(caf::actor_config& cfg, event_loop* loop)
      : event_based_actor(cfg), loop_(loop), shared_(loop->shared_) {}

  const char* name() const override { return "troupe.event_loop"; }

  caf::behavior make_behavior() override {
    return {[this](const reply_batch& replies) {
              loop_->on_batch_(replies, shared_->is_destroyed);
            },
            [this](caf::flush_atom) { loop_->run_posted(); },
            [this](std::uint64_t id) { loop_->run_delayed(id); }};
  }

  caf::invoke_message_result consume(caf::mailbox_element& x) override {
    scope running{loop_, *shared_, context()};
    if (shared_->is_destroyed) {
      quit();
      return caf::invoke_message_result::consumed;
    }
    if (!x.mid.is_response())
      return event_based_actor::consume(x);
    loop_->on_reply_(x.mid.request_id().integer_value(), x);
    return caf::invoke_message_result::consumed;
  }

private:
  event_loop* loop_;
  std::shared_ptr<shared_state> shared_;
};

event_loop::event_loop(caf::actor_system& system, reply_handler on_reply,
                       batch_handler on_batch)
    : on_reply_(std::move(on_reply)), on_batch_(std::move(on_batch)) {
  actor_ =
      spawn_from_any_thread([&] { return system.spawn<loop_actor>(this); });
}

event_loop::~event_loop() {
  std::lock_guard guard{shared_->running};
  shared_->is_destroyed = true;
}

const event_loop* event_loop::current() {
  return scope::innermost ? scope::innermost->loop : nullptr;
}

caf::execution_unit* event_loop::context() const {
  return current() == this ? scope::innermost->context : nullptr;
}

caf::strong_actor_ptr event_loop::address() {
  std::lock_guard guard{mutex_};
  return caf::actor_cast<caf::strong_actor_ptr>(actor_);
}

void event_loop::post(task next) {
  std::unique_lock guard{mutex_};
  posted_.push_back(std::move(next));
  if (actor_) {
    if (posted_.size() == 1)
      caf::anon_send(actor_, caf::flush_atom::value);
    return;
  }
  guard.unlock();
  if (current() != this) // otherwise the running `stop` takes the task
    stop([] {});
}

void event_loop::after(std::chrono::nanoseconds delay, task next) {
  std::unique_lock guard{mutex_};
  if (!actor_) {
    guard.unlock();
    return post(std::move(next));
  }
  delayed_.emplace(++last_delayed_, std::move(next));
  caf::delayed_anon_send(actor_, delay, last_delayed_);
}

void event_loop::run_posted() {
  std::unique_lock guard{mutex_};
  auto tasks = std::exchange(posted_, {});
  guard.unlock();
  for (auto& next : tasks)
    next();
}

void event_loop::run_delayed(std::uint64_t id) {
  std::unique_lock guard{mutex_};
  auto due = delayed_.extract(id);
  guard.unlock();
  if (due)
    due.mapped()();
}

void event_loop::stop(const task& last) {
  scope running{this, *shared_, nullptr};
  std::unique_lock guard{mutex_};
  if (auto actor = std::exchange(actor_, nullptr))
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  for (auto& [id, next] : std::exchange(delayed_, {}))
    posted_.push_back(std::move(next));
  posted_.push_back(last);
  // A callback that repeats its call after every error would never end.
  for (int round = 0; round < 100 && !posted_.empty(); ++round) {
    guard.unlock();
    run_posted();
    guard.lock();
  }
  auto abandoned = std::exchange(posted_, {});
  guard.unlock();
}

void wait_for_call(calls::call_port& port, calls::call&& request) {
  if (event_loop::current() || after_messages::are_handled())
    throw std::logic_error{"get() would block a thread that runs actors and "
                           "callbacks: use then() or co_await"};
  auto finished = std::make_shared<std::promise<void>>();
  auto future = finished->get_future();
  request.done = [finished = std::move(finished),
                  done =
                      std::move(request.done)](const calls::outcome& result) {
    done(result);
    finished->set_value();
  };
  port.start(std::move(request));
  future.get();
}

} // namespace troupe
