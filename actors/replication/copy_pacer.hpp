#pragma once

#include <algorithm>
#include <atomic>

#include <troupe/cluster/map/settings.hpp>

namespace troupe::replication {

/// Limits a copy to a third of its thread's time while the node's partitions
/// record events.
///
/// Threads: any.
class copy_pacer {
public:
  void recorded_events(boot_time now) {
    busy_until_ = now + std::chrono::seconds{1};
  }

  /// The pause after one piece of work.
  boot_time pause_after(boot_time began, boot_time ended) const {
    constexpr boot_time pause_max = std::chrono::milliseconds{250};
    return ended < busy_until_.load() ? std::min(2 * (ended - began), pause_max)
                                      : boot_time{};
  }

private:
  std::atomic<boot_time> busy_until_{};
};

} // namespace troupe::replication
