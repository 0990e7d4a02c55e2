#pragma once

#include <chrono>
#include <utility>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Notices when slow handlers leave a backlog in a mailbox. Its messages are
/// then sorted by key, so that one key cannot keep the others waiting. For fast
/// handlers, sorting would cost more than it saves.
class backlog_meter {
public:
  static constexpr boot_time slow_handler = std::chrono::microseconds{20};
  static constexpr boot_time backlog_max = std::chrono::milliseconds{20};

  /// `others_wait`: the mailbox has further messages.
  void message_begins(boot_time now, bool others_wait) {
    auto took = now - std::exchange(last_, now);
    bool has_waited = std::exchange(others_wait_, others_wait);
    busy_ = has_waited && took >= slow_handler ? busy_ + took : busy_ / 2;
    is_slow_ = is_slow_ || busy_ >= backlog_max;
  }
  /// No sorted message is left, and the last ones `took` so long.
  void caught_up(boot_time took) {
    is_slow_ = is_slow_ && took >= backlog_max / 4;
    busy_ = {};
  }
  bool is_slow() const { return is_slow_; }

private:
  boot_time last_{0};
  boot_time busy_{0};
  bool others_wait_ = false;
  bool is_slow_ = false;
};

} // namespace troupe
