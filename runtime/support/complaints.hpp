#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

/// What the log has said lately, and of whom: what fails is tried again for
/// ever, and the same words each second say nothing new.
///
///     if (complaints_.add(name, why))
///       logger().warn("no link to {}: {}", name, why);
///     ...
///     if (complaints_.settle(name))
///       logger().info("the link to {} is back", name);
///
/// Threads: any.
class complaints {
public:
  static constexpr boot_time pause = std::chrono::minutes{1};
  static constexpr std::size_t kept_max = 256; // anybody may cause them

  /// Whether to say it now: not if it was said less than `pause` ago. `whom`
  /// may be empty.
  bool add(std::string_view whom, std::string_view what,
           boot_time now = boot_now()) {
    std::lock_guard guard{mutex_};
    auto said = std::find_if(said_.begin(), said_.end(), [&](auto& x) {
      return x.whom == whom && x.what == what;
    });
    if (said != said_.end()) {
      if (now - said->at < pause)
        return false;
      said_.erase(said);
    } else if (said_.size() == kept_max) {
      said_.pop_front();
    }
    said_.push_back({std::string{whom}, std::string{what}, now});
    return true;
  }

  /// All is well with `whom`. True: something else was said since the last
  /// time, however long ago.
  bool settle(std::string_view whom) {
    std::lock_guard guard{mutex_};
    return std::erase_if(said_, [&](auto& x) { return x.whom == whom; }) > 0;
  }

private:
  struct line {
    std::string whom;
    std::string what;
    boot_time at;
  };

  std::mutex mutex_;
  std::deque<line> said_; // in the order of time
};

} // namespace troupe
