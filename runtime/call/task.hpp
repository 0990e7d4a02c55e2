#pragma once

#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <utility>

#include <troupe/runtime/call/pending_call.hpp>

namespace troupe {

namespace calls {

template <class T>
struct task_result {
  void return_value(reply<T> value) { result = std::move(value); }
  std::optional<reply<T>> result;
};

template <>
struct task_result<void> {
  void return_void() { result.emplace(); }
  std::optional<reply<void>> result;
};

} // namespace calls

/// The return type of a procedure, of a partition actor's handler that awaits,
/// and of a coroutine that either awaits. It starts when it is awaited, and
/// yields a `reply<T>`. It can await only calls, asks, `when_all`, `atomically`
/// and other tasks.
template <class T>
class [[nodiscard]] task {
public:
  struct promise_type;
  using handle = std::coroutine_handle<promise_type>;

  struct promise_type : calls::task_result<T> {
    task get_return_object() { return task{handle::from_promise(*this)}; }
    std::suspend_always initial_suspend() { return {}; }
    auto final_suspend() noexcept {
      struct resume_parent : std::suspend_always {
        std::coroutine_handle<> await_suspend(handle self) noexcept {
          return self.promise().parent;
        }
      };
      return resume_parent{};
    }
    void unhandled_exception() {
      try {
        throw;
      } catch (const call_error& error) {
        this->result = error;
      } catch (...) {
        exception = std::current_exception();
      }
    }

    template <class U, bool IsRetried>
    auto await_transform(pending_call<U, IsRetried>&& call) {
      // The operand lives until the end of the full expression.
      return calls::await_one<reply<U>>(std::ref(call));
    }
    template <class U, bool IsRetried>
    auto await_transform(const pending_call<U, IsRetried>& call) {
      return pending_call{call}.operator co_await();
    }
    template <class Result, class Start>
    auto await_transform(calls::call_awaiter<Result, Start> calls) {
      return calls;
    }
    template <class U>
    task<U> await_transform(task<U> other) {
      other.belongs_to(port);
      return other;
    }

    std::coroutine_handle<> parent = std::noop_coroutine();
    std::exception_ptr exception;
    calls::rejection_watcher* port = nullptr;
  };

  task(task&& other) noexcept : frame_(std::exchange(other.frame_, {})) {}
  ~task() {
    if (frame_)
      frame_.destroy();
  }

  void belongs_to(calls::rejection_watcher* port) {
    frame_.promise().port = port;
  }

  bool is_done() const { return frame_.done(); }

  /// Runs the task up to its first wait.
  bool await_ready() {
    frame_.resume();
    return frame_.done();
  }
  void await_suspend(std::coroutine_handle<> parent) {
    frame_.promise().parent = parent;
  }
  [[nodiscard]] reply<T> await_resume() {
    auto& promise = frame_.promise();
    if (promise.exception)
      std::rethrow_exception(promise.exception);
    if (!promise.result)
      throw std::logic_error{"a troupe::task has ended without co_return"};
    if (promise.port && promise.result->code() == errc::rejected)
      return call_error{errc::rejected, promise.result->why(),
                        promise.port->watch_rejection("a task")};
    return std::move(*promise.result);
  }

private:
  explicit task(handle frame) : frame_(frame) {}

  handle frame_;
};

} // namespace troupe
