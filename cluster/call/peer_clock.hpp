#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Relates another node's monotonic clock to this node's, so that the time of a
/// request on a cut link or in a stopped process counts against its deadline.
/// Both nodes send each other a reading every `period`.
///
/// Threads: none of its own.
class peer_clock {
public:
  static constexpr boot_time period = std::chrono::seconds{1};

  struct reading {
    boot_time sent;               // by the sender's clock
    std::optional<boot_time> lag; // as the sender knows it
    /// The first one of a connection. The sender's clock may have stood still
    /// since the last one, as in a paused virtual machine.
    bool is_first = false;
  };

  void heard(boot_time now, const reading& what) {
    if (what.is_first)
      lags_.clear();
    remember(lags_, now - what.sent);
    if (what.lag)
      remember(round_trips_, std::max(*lag() + *what.lag, boot_time{0}));
  }

  /// `offset` plus the shortest time that a frame needs to get here.
  std::optional<boot_time> lag() const {
    return lags_.empty() ? std::nullopt
                         : std::optional{std::ranges::min(lags_)};
  }
  /// How far this node's clock is ahead. An error makes it too large, and a
  /// request then looks younger than it is.
  std::optional<boot_time> offset() const {
    return lag() && round_trips_.size() > 1
               ? *lag() - std::ranges::min(round_trips_) / 2
               : lag();
  }

private:
  // A connection ends before it has delayed so many readings.
  static constexpr std::size_t readings_max = 8;

  static void remember(std::deque<boot_time>& all, boot_time next) {
    all.push_back(next);
    if (all.size() > readings_max)
      all.pop_front();
  }

  std::deque<boot_time> lags_;
  std::deque<boot_time> round_trips_;
};

} // namespace troupe
