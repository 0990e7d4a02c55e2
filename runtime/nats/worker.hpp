#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe::nats {

/// A thread for what waits for a server. Starts with the first task.
///
/// Threads: any; tasks run in order, one at a time. The destructor waits for
///          all of them.
class worker {
public:
  using task = std::function<void()>;

  /// `watch` is called between tasks, ten times a second.
  explicit worker(task watch) : watch_(std::move(watch)) {}
  ~worker() {
    {
      std::lock_guard guard{mutex_};
      ends_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable())
      thread_.join();
  }
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  void post(task what) {
    std::lock_guard guard{mutex_};
    tasks_.push_back(std::move(what));
    if (!thread_.joinable())
      thread_ = std::thread{[this] { run(); }};
    changed_.notify_one();
  }

private:
  void run() {
    name_thread("troupe.nats");
    constexpr std::chrono::milliseconds each{100};
    auto next = std::chrono::steady_clock::now() + each;
    std::unique_lock guard{mutex_};
    while (!ends_ || !tasks_.empty()) {
      task what;
      if (!tasks_.empty()) {
        what = std::move(tasks_.front());
        tasks_.pop_front();
      }
      guard.unlock();
      if (what)
        what();
      what = nullptr; // what it holds may end here, without the lock
      if (auto now = std::chrono::steady_clock::now(); now >= next) {
        watch_();
        next = now + each;
      }
      guard.lock();
      changed_.wait_until(guard, next,
                          [&] { return ends_ || !tasks_.empty(); });
    }
  }

  task watch_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<task> tasks_;
  bool ends_ = false;
  std::thread thread_;
};

} // namespace troupe::nats
