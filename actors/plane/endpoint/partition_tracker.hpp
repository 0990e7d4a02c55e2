#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

#include <troupe/actors/plane/endpoint/partition_report.hpp>

namespace troupe {

/// Counts a node's partition actors, and passes on their reports.
///
/// Threads: any.
class partition_tracker {
public:
  void launched() { ++running_; }
  void ended() {
    if (--running_ == 0)
      running_.notify_all();
  }
  /// Waits until all have ended, which their kill begins.
  void await_all() {
    while (auto running = running_.load())
      running_.wait(running);
  }

  /// The reporter runs on the partitions' threads. It may be null.
  using reporter = std::function<void(partition_report)>;
  void report_to(reporter whom) {
    std::lock_guard guard{mutex_};
    reporter_ = std::move(whom);
  }
  void report(partition_report what) {
    std::lock_guard guard{mutex_};
    if (reporter_)
      reporter_(std::move(what));
  }

private:
  std::atomic<std::uint32_t> running_{0};
  std::mutex mutex_;
  reporter reporter_; // guarded
};

} // namespace troupe
