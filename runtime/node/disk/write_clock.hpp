#pragma once

#include <atomic>
#include <optional>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// The start of the write in progress, if any.
///
/// Threads: one writes, any may read.
class write_clock {
public:
  void began(boot_time now) { since_ = now.count(); }
  void ended() { since_ = 0; }
  std::optional<boot_time> since() const {
    auto at = since_.load();
    return at == 0 ? std::nullopt : std::optional{boot_time{at}};
  }

private:
  std::atomic<boot_time::rep> since_{0};
};

} // namespace troupe
