#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>
#include <thread>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <utility>
#include <vector>

namespace troupe {

/// Looks again and again at files that others change. What is in them counts,
/// not their times: Kubernetes swaps a link, and editors write anew.
///
/// Threads: one of its own does all looks, one after the other; a slow disk
///          holds up nobody else. `add` from any.
class file_watch {
public:
  explicit file_watch(
      std::chrono::milliseconds interval = std::chrono::seconds{10})
      : interval_(interval) {}

  /// `look` reads and compares. From now on until the end of this.
  void add(std::function<void()> look) {
    std::lock_guard guard{mutex_};
    looks_.push_back(std::move(look));
    if (!thread_.joinable())
      thread_ = std::jthread{[this](const std::stop_token& end) { run(end); }};
  }

  /// Looks now, and returns after that.
  void look() {
    std::lock_guard one{looking_};
    std::unique_lock guard{mutex_};
    auto all = looks_;
    guard.unlock();
    for (auto& x : all)
      x();
  }

private:
  void run(const std::stop_token& end) {
    name_thread("troupe.reload");
    for (;;) {
      {
        std::unique_lock guard{mutex_};
        changed_.wait_for(guard, end, interval_, [] { return false; });
      }
      if (end.stop_requested())
        return;
      look();
    }
  }

  const std::chrono::milliseconds interval_;
  std::mutex looking_; // one at a time
  std::mutex mutex_;   // for what follows
  std::condition_variable_any changed_;
  std::vector<std::function<void()>> looks_;
  std::jthread thread_; // last: it uses the others
};

} // namespace troupe
