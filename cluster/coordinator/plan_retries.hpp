#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// When a strategy that has failed is asked again though nothing has changed:
/// a user's may depend on more than the map. Ever more seldom, since the leader
/// does nothing else while it runs.
class plan_retries {
public:
  /// True: this is news, since a change has caused the try.
  bool failed(boot_time now) {
    pause_ = std::clamp(2 * pause_, shortest, longest);
    next_ = now + pause_;
    return !std::exchange(repeats_, false);
  }

  /// True: it is time for another try.
  bool begin(boot_time now) {
    repeats_ = now >= next_;
    return repeats_;
  }

private:
  static constexpr boot_time shortest = std::chrono::seconds{1};
  static constexpr boot_time longest = std::chrono::seconds{30};

  boot_time pause_{0};
  boot_time next_ = boot_time::max();
  bool repeats_ = false;
};

} // namespace troupe
