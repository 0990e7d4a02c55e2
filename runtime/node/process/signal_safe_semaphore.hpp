#pragma once

#include <cerrno>

#include <semaphore.h>

namespace troupe {

/// A semaphore that a signal handler may release. `std::counting_semaphore`
/// does not guarantee that.
class signal_safe_semaphore {
public:
  signal_safe_semaphore() { ::sem_init(&handle_, 0, 0); }
  ~signal_safe_semaphore() { ::sem_destroy(&handle_); }
  signal_safe_semaphore(const signal_safe_semaphore&) = delete;
  signal_safe_semaphore& operator=(const signal_safe_semaphore&) = delete;

  void release() noexcept { ::sem_post(&handle_); }

  void acquire() noexcept {
    while (::sem_wait(&handle_) != 0 && errno == EINTR) {
    }
  }

private:
  sem_t handle_{};
};

} // namespace troupe
