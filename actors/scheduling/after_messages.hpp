#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace troupe {

/// What the messages that a thread handles leave to be done once for many of
/// them: when it has no more, or is through with some dozens.
///
/// Threads: each has its own.
class after_messages {
public:
  using task = void (*)(void*);

  /// False: this thread does not handle messages one after the other, so nobody
  /// would call.
  static bool call(task what, const std::shared_ptr<void>& with) {
    if (!handles_)
      return false;
    due_.emplace_back(what, with);
    return true;
  }

  /// As `call`, unless it is due already. `with` outlives the thread's work.
  static void call_once(task what, void* with) {
    if (std::ranges::none_of(
            due_, [&](auto& one) { return one.second.get() == with; }))
      call(what, {std::shared_ptr<void>{}, with});
  }

  /// The thread handles messages from now on, and says when it is through.
  static void begin() { handles_ = true; }
  static bool are_handled() { return handles_; }
  /// It is, for now.
  static void through() {
    while (!due_.empty()) {
      auto [what, with] = std::move(due_.back());
      due_.pop_back();
      what(with.get());
    }
  }
  static void end() {
    through();
    handles_ = false;
  }

  /// A scope without handlers. What it sends to one node leaves in one write,
  /// at its end.
  class burst {
  public:
    burst()
        : was_handling_(std::exchange(handles_, true)),
          was_in_burst_(std::exchange(in_burst_, true)) {}
    burst(const burst&) = delete;
    burst& operator=(const burst&) = delete;

    ~burst() {
      in_burst_ = was_in_burst_;
      if (!was_in_burst_)
        through();
      handles_ = was_handling_;
    }

  private:
    bool was_handling_;
    bool was_in_burst_;
  };

  static bool in_burst() { return in_burst_; }

private:
  static inline thread_local bool in_burst_ = false;
  static inline thread_local bool handles_ = false;
  static inline thread_local std::vector<std::pair<task, std::shared_ptr<void>>>
      due_;
};

} // namespace troupe
