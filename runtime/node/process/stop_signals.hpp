#pragma once

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>

#include <troupe/runtime/node.hpp>

namespace troupe {

/// While it lives, SIGTERM and SIGINT ask the node to drain, and SIGHUP asks it
/// to reload. A second SIGTERM or SIGINT ends the process at once.
class stop_signals {
public:
  explicit stop_signals(node& target) {
    node_ = &target;
    is_stopping_ = false;
    for (std::size_t i = 0; i < numbers.size(); ++i)
      previous_[i] = std::signal(numbers[i], handle);
  }
  ~stop_signals() {
    for (std::size_t i = 0; i < numbers.size(); ++i)
      std::signal(numbers[i], previous_[i]);
  }
  stop_signals(const stop_signals&) = delete;
  stop_signals& operator=(const stop_signals&) = delete;

private:
  static constexpr std::array numbers{SIGTERM, SIGINT, SIGHUP};

  static void handle(int number) {
    if (number == SIGHUP)
      node_.load()->request_reload();
    else if (is_stopping_.exchange(true))
      std::_Exit(128 + number); // SIG_DFL would not end process 1
    else
      node_.load()->request_stop();
  }

  static inline std::atomic<node*> node_{nullptr};
  static inline std::atomic<bool> is_stopping_{false};
  std::array<void (*)(int), numbers.size()> previous_{};
};

} // namespace troupe
