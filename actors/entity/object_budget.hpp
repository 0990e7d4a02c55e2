#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <mutex>
#include <optional>

namespace troupe::entities {

/// The memory that the objects of a node's partitions share. Beyond the limit,
/// those that were used least recently on the whole node are evicted.
///
/// Threads: any; each `account` belongs to one actor.
class object_budget {
public:
  using time = std::chrono::nanoseconds;

  /// The objects' part of the memory for the caches of partitions.
  static std::size_t limit_within(std::size_t caches) { return caches / 4 * 3; }

  std::size_t used() const { return used_; }

  class account {
  public:
    /// Any thread may call `wake`, which must lead to a `set`.
    account(object_budget& of, std::function<void()> wake);
    account(const account&) = delete;
    account& operator=(const account&) = delete;
    ~account();

    /// `oldest_use` is that of the object that it would evict next.
    void set(std::size_t bytes, std::optional<time> oldest_use);
    /// Its objects that were last used until then are among the node's oldest.
    /// Wakes the account that has the very oldest.
    std::optional<time> eviction_horizon(time now);

  private:
    object_budget& of_;
    const std::function<void()> wake_;
    std::list<account*>::iterator place_;
    std::size_t bytes_ = 0;
    std::atomic<time> oldest_use_{time::max()};
    std::atomic<bool> is_woken_{false};
  };

private:
  std::atomic<std::size_t> used_{0};
  std::mutex mutex_; // guards the rest
  std::list<account*> accounts_;
};

} // namespace troupe::entities
