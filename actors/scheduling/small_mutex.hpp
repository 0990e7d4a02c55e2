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
    if (!state_.compare_exchange_strong(before, locked,
                                        std::memory_order_acquire,
                                        std::memory_order_relaxed))
      wait();
  }

  void unlock() {
    // A release store could pass `notify_one`'s look at the waiters.
    if (state_.exchange(unlocked) == awaited)
      wake();
  }

private:
  [[gnu::cold, gnu::noinline]] void wait() {
    while (state_.exchange(awaited, std::memory_order_acquire) != unlocked)
      state_.wait(awaited, std::memory_order_relaxed);
  }
  [[gnu::cold, gnu::noinline]] void wake() { state_.notify_one(); }

  static constexpr int unlocked = 0;
  static constexpr int locked = 1;
  static constexpr int awaited = 2; // somebody may sleep

  std::atomic<int> state_{unlocked};
};

} // namespace troupe
