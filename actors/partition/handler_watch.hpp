#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/actors/plane/message/handling.hpp>

namespace troupe {

/// The beginning of the key that a thread is handling. Others read it only once
/// its handler hangs.
class shared_key {
public:
  void set(std::string_view key) {
    auto size = std::min(key.size(), bytes_.size());
    for (std::size_t i = 0; i < size; ++i)
      bytes_[i].store(key[i], std::memory_order_relaxed);
    size_.store(size, std::memory_order_relaxed);
  }
  std::string get() const {
    return {bytes_.begin(), bytes_.begin() + size_.load()};
  }

private:
  std::array<std::atomic<char>, 56> bytes_{};
  std::atomic<std::size_t> size_{0};
};

inline thread_local constinit shared_key handled_key;

/// A thread in which partitions run. Every one has such an object, from the
/// first message to its end, so that `handlers_at_work` finds it.
class watched_thread {
public:
  watched_thread();
  ~watched_thread();
  watched_thread(const watched_thread&) = delete;
  watched_thread& operator=(const watched_thread&) = delete;

private:
  friend struct threads_at_work;

  handling_slot& slot_ = handling_here;
  const shared_key& key_ = handled_key;
  std::chrono::steady_clock::time_point since_; // of the mark
  watched_thread* next_ = nullptr;
  watched_thread* before_ = nullptr;
};

/// A message whose handler has not returned.
struct long_handler {
  const partition_endpoint* who =
      nullptr; // may have ended meanwhile: only to compare
  std::chrono::steady_clock::time_point since; // it was seen
  std::string key{}; // its beginning; empty: the message has none

  friend bool operator==(const long_handler&, const long_handler&) = default;
};

/// Those that have been at work for longer than `limit`, in this process, as
/// far as earlier calls have seen: to be called now and then. A message that
/// begins just after a call counts from the next one on.
///
/// Threads: any.
std::vector<long_handler> handlers_at_work(std::chrono::nanoseconds limit);

} // namespace troupe
