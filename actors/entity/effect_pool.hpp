#pragma once

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <troupe/actors/scheduling/signal_stack.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/cluster/entity/effects/effect_turns.hpp>
#include <utility>
#include <vector>

namespace troupe::entities {

/// The threads of one effect function. They are started on demand.
///
/// Threads: any.
class effect_pool {
public:
  explicit effect_pool(std::size_t threads_max,
                       thread_name name = "troupe.effect")
      : name_(name), turns_(std::max<std::size_t>(threads_max, 1)) {}

  /// Drops the waiting tasks, and waits for the running ones.
  ~effect_pool() {
    {
      std::lock_guard guard{mutex_};
      stopping_ = true;
    }
    changed_.notify_all();
    for (auto& thread : threads_)
      thread.join();
  }

  void post(std::string key, bool is_retry, std::function<void()> task) {
    std::lock_guard guard{mutex_};
    turns_.add({std::move(key), is_retry, std::move(task)});
    call_thread();
  }

private:
  // Each thread that takes a task calls the next.
  void call_thread() {
    if (!turns_.can_start())
      return;
    if (busy_ == threads_.size())
      threads_.emplace_back([this] { run(); });
    changed_.notify_one();
  }

  void run() {
    name_thread(name_);
    signal_stack stack;
    std::unique_lock guard{mutex_};
    for (;;) {
      changed_.wait(guard, [this] { return stopping_ || turns_.can_start(); });
      if (stopping_)
        return;
      auto next = turns_.start();
      ++busy_;
      call_thread();
      guard.unlock();
      std::exchange(next.task, nullptr)();
      guard.lock();
      --busy_;
      turns_.finished(next);
    }
  }

  const thread_name name_;
  std::mutex mutex_;
  std::condition_variable changed_;
  effect_turns<std::function<void()>> turns_;
  std::size_t busy_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

} // namespace troupe::entities
