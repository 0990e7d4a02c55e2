#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <utility>

#include <troupe/actors/entity/object_budget.hpp>

namespace troupe::entities {

/// The memory that the caches of a node's durable partitions share. A cache may
/// grow freely while the node is within the limit. Beyond it, the caches that
/// have more than an equal share shrink. Objects cost more to load, and so take
/// their memory first.
///
/// Threads: any; each `account` belongs to one actor.
class cache_budget {
public:
  cache_budget(std::size_t limit, const object_budget& objects)
      : total_(limit), objects_(objects) {}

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
      auto used = of_.used(), limit = of_.limit(), own = share();
      if (used <= limit || bytes_ <= own)
        return 0;
      return std::min({used - limit, bytes_ - own, step_bytes_max});
    }
    /// Others may need its memory, so it must check `excess` even when idle.
    bool is_large() const { return bytes_ > share() / 2; }
    /// Changes accumulate faster than the store takes them.
    bool is_overdrawn() const {
      constexpr std::size_t grace_min = 16u << 20;
      return of_.used() > of_.limit() + std::max(of_.total_ / 2, grace_min)
             && bytes_ > share();
    }

    std::size_t share() const {
      return of_.limit() / std::max<std::size_t>(of_.caches_, 1);
    }

  private:
    cache_budget& of_;
    std::size_t bytes_ = 0;
  };

private:
  std::size_t limit() const {
    return total_
           - std::min(objects_.used(), object_budget::limit_within(total_));
  }

  const std::size_t total_;
  const object_budget& objects_;
  std::atomic<std::size_t> used_{0};
  std::atomic<std::size_t> caches_{0}; // that are not empty
};

} // namespace troupe::entities
