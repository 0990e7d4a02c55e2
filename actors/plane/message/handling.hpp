#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace caf {
class actor_system;
} // namespace caf

namespace troupe {

class partition_endpoint;

/// Whose message a thread handles at the moment. Who looks for handlers that do
/// not return (handler_watch) leaves a mark, which the next message takes away
/// by being there: nothing has to be counted.
///
/// Threads: written by one; any may look.
class handling_slot {
public:
  /// As it stands, with the mark.
  using value = std::uintptr_t;

  static partition_endpoint* partition_of(value x) {
    return reinterpret_cast<partition_endpoint*>(x & ~mark);
  }

  value load() const { return now_.load(std::memory_order_relaxed); }
  void store(value x) { now_.store(x, std::memory_order_relaxed); }

  /// True: it is the same message as when the mark was left. Otherwise leaves
  /// it, if there is a message.
  bool is_same() {
    auto x = load();
    if ((x & mark) != 0)
      return true;
    if (x != 0)
      now_.compare_exchange_strong(x, x | mark, std::memory_order_relaxed);
    return false;
  }

private:
  static constexpr value mark = 1; // no partition has an odd address

  std::atomic<value> now_{0};
};

inline thread_local constinit handling_slot handling_here;

/// Of this thread; null: no partition's. What is sent meanwhile passes that
/// one's gate.
inline partition_endpoint* handling_now() {
  return handling_slot::partition_of(handling_here.load());
}

/// Sets it for the time of one message.
class handling_scope {
public:
  explicit handling_scope(partition_endpoint* by)
      : outer_(handling_here.load()) {
    handling_here.store(reinterpret_cast<handling_slot::value>(by));
  }
  ~handling_scope() { handling_here.store(outer_); }
  handling_scope(const handling_scope&) = delete;
  handling_scope& operator=(const handling_scope&) = delete;

private:
  // Of a message that is handled further down the stack.
  handling_slot::value outer_;
};

/// For as long as this thread runs any code of a partition: also its
/// constructor, its function and its end. A stop of the node waits for that.
class partition_scope {
public:
  explicit partition_scope(const caf::actor_system& of)
      : outer_(std::exchange(now_, &of)) {}
  ~partition_scope() { now_ = outer_; }
  partition_scope(const partition_scope&) = delete;
  partition_scope& operator=(const partition_scope&) = delete;

  static bool is_in(const caf::actor_system& sys) { return now_ == &sys; }

private:
  static inline thread_local constinit const caf::actor_system* now_ = nullptr;
  const caf::actor_system* outer_;
};

} // namespace troupe
