#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <utility>

namespace troupe::entities {

/// The memory that the caches of a node's durable partitions share. A cache may
/// grow freely while the node is within the limit. Beyond it, the caches that
/// have more than an equal share shrink.
///
/// Threads: any; each `account` belongs to one actor.
class cache_budget {
public:
  explicit cache_budget(std::size_t limit) : limit_(limit) {}

  std::size_t used() const { return used_; }

  class account {
  public:
    explicit account(cache_budget& of) : of_(of) {}
    account(const account&) = delete;
    account& operator=(const account&) = delete;
    ~account() { set(0); }

    void set(std::size_t bytes) {
      if (bytes == bytes_)
        return;
      if (bytes_ == 0)
        ++of_.caches_;
      else if (bytes == 0)
        --of_.caches_;
      of_.used_ += bytes - std::exchange(bytes_, bytes);
    }
    /// The bytes that this cache should free in one step.
    std::size_t excess() const {
      constexpr std::size_t step_bytes_max = 4u << 20;
      auto used = of_.used();
      if (used <= of_.limit_ || bytes_ <= share())
        return 0;
      return std::min({used - of_.limit_, bytes_ - share(), step_bytes_max});
    }
    /// Others may need its memory, so it must check `excess` even when idle.
    bool is_large() const { return bytes_ > share() / 2; }
    /// Changes accumulate faster than the store takes them.
    bool is_overdrawn() const {
      constexpr std::size_t grace_min = 16u << 20;
      return of_.used() > of_.limit_ + std::max(of_.limit_ / 2, grace_min)
             && bytes_ > share();
    }

    std::size_t share() const {
      return of_.limit_ / std::max<std::size_t>(of_.caches_, 1);
    }

  private:
    cache_budget& of_;
    std::size_t bytes_ = 0;
  };

private:
  const std::size_t limit_;
  std::atomic<std::size_t> used_{0};
  std::atomic<std::size_t> caches_{0}; // that are not empty
};

} // namespace troupe::entities
