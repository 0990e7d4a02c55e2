#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include <troupe/cluster/user_code.hpp>

namespace troupe {

/// A line of text that a signal handler can build. The excess is dropped.
class fixed_line {
public:
  /// Control characters become '?', so that a key cannot forge log lines.
  fixed_line& operator<<(std::string_view text) {
    for (char c : text.substr(0, bytes_.size() - 1 - size_))
      bytes_[size_++] = (c & 0xe0) == 0 || c == 0x7f ? '?' : c;
    return *this;
  }

  fixed_line& operator<<(std::uint64_t number) {
    std::array<char, 20> digits{};
    auto* end = std::to_chars(digits.begin(), digits.end(), number).ptr;
    return *this << std::string_view{digits.begin(), end};
  }

  std::string_view text() const { return {bytes_.data(), size_}; }
  /// Adds a line feed.
  void write_to(int descriptor);

private:
  std::array<char, 1024> bytes_{};
  std::size_t size_ = 0;
};

/// Gets the call, and a summary without its key, such as "SIGSEGV in on_load".
/// Runs in a signal handler.
using crash_callback = void (*)(const user_call& call,
                                std::string_view summary);

/// If user code ends the process, with a fatal signal or a non-zero `exit`,
/// this logs the call to standard error and runs the callback. The process then
/// ends as it would have. Signals from other processes blame nobody.
///
/// Only the first call has an effect.
void watch_fatal_signals(crash_callback callback);

} // namespace troupe
