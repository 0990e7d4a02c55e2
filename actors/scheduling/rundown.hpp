#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <thread>

#include <troupe/actors/scheduling/thread_number.hpp>

namespace troupe {

/// Lets threads use an object that another thread may destroy at any time. The
/// destroyer first calls `close`, which waits for the current uses and refuses
/// later ones. Unlike with a shared lock, threads rarely share a cache line.
///
/// Threads: any.
class rundown {
public:
  /// The object exists while this does, if it converts to true.
  class use {
  public:
    explicit use(rundown& of)
        : count_(of.cells_[thread_number() % of.cells_.size()].count),
          is_granted_(count_.fetch_add(1, std::memory_order_acquire) < closed) {
    }
    ~use() { count_.fetch_sub(1, std::memory_order_release); }
    use(const use&) = delete;
    use& operator=(const use&) = delete;

    explicit operator bool() const { return is_granted_; }

  private:
    std::atomic<std::uint32_t>& count_;
    const bool is_granted_;
  };

  /// Must not be called during a `use` of this thread.
  void close() {
    for (auto& one : cells_)
      one.count.fetch_or(closed);
    for (auto& one : cells_)
      while (one.count.load(std::memory_order_acquire) != closed)
        std::this_thread::yield();
  }

private:
  static constexpr std::uint32_t closed = 1u << 31;

  struct alignas(64) cell {
    std::atomic<std::uint32_t> count{0};
  };
  std::array<cell, 32> cells_;
};

} // namespace troupe
