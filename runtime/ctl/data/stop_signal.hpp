#pragma once

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <thread>

namespace troupe::ctl {

/// Turns SIGTERM and SIGINT into a request to stop, also in process 1. The
/// process ends five seconds later at the latest.
class stop_signal {
public:
  /// Call it before any other thread exists.
  static void install(int exit_status) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::thread{[=] {
      int number = 0;
      sigwait(&signals, &number);
      has_arrived_ = true;
      std::this_thread::sleep_for(std::chrono::seconds{5});
      ::_exit(exit_status);
    }}.detach();
  }

  static bool has_arrived() { return has_arrived_; }

  static void sleep_until(std::chrono::steady_clock::time_point end) {
    for (auto now = std::chrono::steady_clock::now();
         now < end && !has_arrived(); now = std::chrono::steady_clock::now())
      std::this_thread::sleep_until(
          std::min(end, now + std::chrono::milliseconds{100}));
  }

private:
  static inline std::atomic<bool> has_arrived_{false};
};

} // namespace troupe::ctl
