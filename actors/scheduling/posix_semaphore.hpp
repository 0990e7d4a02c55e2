#pragma once

#include <cerrno>
#include <chrono>
#include <ctime>

#include <semaphore.h>

namespace troupe {

/// A counting semaphore that starts at 0. A signal handler may release it,
/// which `std::counting_semaphore` does not guarantee.
class posix_semaphore {
public:
  posix_semaphore() noexcept { ::sem_init(&handle_, 0, 0); }
  ~posix_semaphore() { ::sem_destroy(&handle_); }
  posix_semaphore(const posix_semaphore&) = delete;
  posix_semaphore& operator=(const posix_semaphore&) = delete;

  void release() noexcept { ::sem_post(&handle_); }

  void acquire() noexcept {
    while (::sem_wait(&handle_) != 0 && errno == EINTR) {
    }
  }

  bool try_acquire_for(std::chrono::nanoseconds limit) noexcept {
    timespec until{};
    ::clock_gettime(CLOCK_MONOTONIC, &until);
    auto end = std::chrono::seconds{until.tv_sec}
               + std::chrono::nanoseconds{until.tv_nsec} + limit;
    auto seconds = std::chrono::duration_cast<std::chrono::seconds>(end);
    until.tv_sec = seconds.count();
    until.tv_nsec = std::chrono::nanoseconds{end - seconds}.count();
    while (::sem_clockwait(&handle_, CLOCK_MONOTONIC, &until) != 0)
      if (errno != EINTR)
        return false;
    return true;
  }

private:
  sem_t handle_{};
};

} // namespace troupe
