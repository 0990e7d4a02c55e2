#pragma once

#include <atomic>

namespace troupe {

/// A mutex of four bytes, for what there are a million of: std::mutex takes 40.
/// Who waits for it sleeps.
///
/// Source: U. Drepper, "Futexes Are Tricky", the second mutex.
class small_mutex {
public:
  void lock() {
    int before = unlocked;
    if (state_.compare_exchange_strong(before, locked,
                                       std::memory_order_acquire,
                                       std::memory_order_relaxed))
      return;
    while (state_.exchange(awaited, std::memory_order_acquire) != unlocked)
      state_.wait(awaited, std::memory_order_relaxed);
  }

  void unlock() {
    // A release store could pass `notify_one`'s look at the waiters.
    if (state_.exchange(unlocked) == awaited)
      state_.notify_one();
  }

private:
  static constexpr int unlocked = 0;
  static constexpr int locked = 1;
  static constexpr int awaited = 2; // somebody may sleep

  std::atomic<int> state_{unlocked};
};

} // namespace troupe
