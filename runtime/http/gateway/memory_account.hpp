#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>

namespace troupe::http {

/// The memory that all clients and watchers of a server share.
///
/// Threads: any.
class memory_pool {
public:
  explicit memory_pool(std::size_t bytes) : free_(bytes) {}

  bool take(std::size_t bytes) {
    std::lock_guard guard{mutex_};
    if (bytes > free_)
      return false;
    free_ -= bytes;
    return true;
  }
  void give_back(std::size_t bytes) {
    std::lock_guard guard{mutex_};
    free_ += bytes;
  }

private:
  std::mutex mutex_;
  std::size_t free_;
};

/// The buffered bytes of one client or watcher. Beyond an allowance they count
/// against the server's total, so a few connections cannot starve the others.
///
/// Threads: any.
class memory_account {
public:
  memory_account(std::shared_ptr<memory_pool> pool, std::size_t limit)
      : pool_(std::move(pool)), limit_(limit) {}

  bool take(std::size_t bytes) {
    std::lock_guard guard{mutex_};
    auto more = shared(used_ + bytes) - shared(used_);
    if (used_ + bytes > limit_ || (more > 0 && !pool_->take(more)))
      return false;
    used_ += bytes;
    return true;
  }
  void give_back(std::size_t bytes) {
    std::lock_guard guard{mutex_};
    if (auto less = shared(used_) - shared(used_ - bytes); less > 0)
      pool_->give_back(less);
    used_ -= bytes;
  }

private:
  static std::size_t shared(std::size_t bytes) {
    constexpr std::size_t allowance = 64u << 10;
    return std::max(bytes, allowance) - allowance;
  }

  const std::shared_ptr<memory_pool> pool_;
  const std::size_t limit_;
  std::mutex mutex_;
  std::size_t used_ = 0;
};

/// Bytes of an account, until it is destroyed.
class memory_lease {
public:
  explicit memory_lease(std::shared_ptr<memory_account> from)
      : account_(std::move(from)) {}
  memory_lease(memory_lease&& other) noexcept
      : account_(other.account_), bytes_(std::exchange(other.bytes_, 0)) {}
  ~memory_lease() { release(); }

  [[nodiscard]] bool grow(std::size_t bytes) {
    bool is_granted = account_->take(bytes);
    bytes_ += is_granted ? bytes : 0;
    return is_granted;
  }
  void release() {
    if (bytes_ > 0)
      account_->give_back(std::exchange(bytes_, 0));
  }

private:
  std::shared_ptr<memory_account> account_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::http
