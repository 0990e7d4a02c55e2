#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::http {

/// A timer for deadlines that rarely pass. Postponing or cancelling it leaves
/// Asio's timer alone, which would cost a handler and often a system call. So
/// the I/O context has work until it is destroyed.
///
/// Threads: that of its executor.
class lazy_timer {
public:
  using clock = std::chrono::steady_clock;

  explicit lazy_timer(const boost::asio::any_io_executor& executor)
      : state_(std::make_shared<state>(executor)) {}

  lazy_timer(const lazy_timer&) = delete;
  ~lazy_timer() { stop(); }

  /// From any thread: afterwards no action is running or will run. An owner
  /// whose actions use its other members calls it first in its destructor.
  void stop() {
    std::lock_guard guard{state_->running};
    state_->action = nullptr;
  }

  /// Replaces the previous action.
  void set(clock::time_point at, std::function<void()> action) {
    state_->due = at;
    state_->action.swap(action);
    if (at < state_->armed)
      arm(state_);
  }
  void cancel() { std::exchange(state_->action, nullptr); }

private:
  struct state {
    explicit state(const boost::asio::any_io_executor& executor)
        : timer(executor) {}

    boost::asio::steady_timer timer;
    std::recursive_mutex running; // an action may destroy its timer
    clock::time_point armed = clock::time_point::max();
    clock::time_point due{};
    std::function<void()> action;
  };

  static void arm(const std::shared_ptr<state>& self) {
    self->timer.expires_at(self->armed = self->due);
    self->timer.async_wait(
        [weak = std::weak_ptr{self}](boost::system::error_code ec) {
          auto self = ec ? nullptr : weak.lock();
          if (!self)
            return;
          std::lock_guard guard{self->running};
          self->armed = clock::time_point::max();
          if (self->action && clock::now() < self->due)
            arm(self);
          else if (self->action)
            std::exchange(self->action, nullptr)();
        });
  }

  std::shared_ptr<state> state_;
};

} // namespace troupe::http
