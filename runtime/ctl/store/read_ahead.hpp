#pragma once

#include <deque>
#include <functional>
#include <future>
#include <utility>

namespace troupe::ctl {

/// So many requests to object storage run at once, each for up to 8 MiB.
inline constexpr std::size_t parallel_reads = 32;
/// For each of two nested levels: partitions, and the pieces of one.
inline constexpr std::size_t nested_reads = 6;

/// Yields `read(0)` to `read(count - 1)` in order, and runs some of the next
/// ones meanwhile, each on its own thread. With a `width` of 1 it uses none.
///
/// Errors: `take` throws what that read has thrown.
template <class T>
class read_ahead {
public:
  read_ahead(std::size_t count, std::size_t width,
             std::function<T(std::size_t)> read)
      : count_(count), width_(width), read_(std::move(read)) {}

  /// The indexes must rise.
  T take(std::size_t index) {
    if (width_ <= 1)
      return read_(index);
    while (!running_.empty() && next_ - running_.size() < index)
      running_.pop_front();
    for (next_ = std::max(next_, index);
         next_ < count_ && running_.size() < width_; ++next_)
      running_.push_back(
          std::async(std::launch::async, std::ref(read_), next_));
    auto first = std::move(running_.front());
    running_.pop_front();
    return first.get();
  }

private:
  const std::size_t count_;
  const std::size_t width_;
  const std::function<T(std::size_t)> read_;
  std::size_t next_ = 0;
  std::deque<std::future<T>> running_; // its end waits for them
};

} // namespace troupe::ctl
