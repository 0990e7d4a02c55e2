#pragma once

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

private:
  static inline thread_local bool handles_ = false;
  static inline thread_local std::vector<std::pair<task, std::shared_ptr<void>>>
      due_;
};

} // namespace troupe
