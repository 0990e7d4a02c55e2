#pragma once

#include <algorithm>
#include <map>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// A node's recent trouble as a replica. It outlasts the trouble, which may
/// have ended only because the node has lost its replicas.
class replica_health {
public:
  /// An owner has stopped waiting for the node, although it is up.
  void dropped(boot_time now) {
    using namespace std::chrono_literals;
    repairs_.begin(now, 1s, 30s, 2 * repairs_.length);
    balancing_.begin(now, memory, 24h, 24h);
    balancing_.until = std::max(balancing_.until, now + balancing_.length);
  }
  /// Heartbeats repeat these two while they hold.
  void reported_slow(boot_time now) { slow_at_ = now; }
  void reported_full(boot_time now) { full_at_ = now; }

  bool is_slow(boot_time now) const {
    return now < slow_at_ + std::chrono::seconds{1};
  }
  bool was_slow(boot_time now) const { return now < slow_at_ + memory; }
  bool was_full(boot_time now) const { return now < full_at_ + memory; }
  /// The node may get a replica that a partition lacks.
  bool takes_repairs(boot_time now) const { return now >= repairs_.until; }
  /// The node may get a replica that only relieves another disk.
  bool takes_balancing(boot_time now) const {
    return now >= balancing_.until && !was_slow(now);
  }

private:
  static constexpr boot_time memory = std::chrono::minutes{10};

  struct backoff {
    boot_time length{0};
    boot_time until{0};

    /// Doubles, unless the last one has been over for `reset_after`.
    void begin(boot_time now, boot_time first, boot_time longest,
               boot_time reset_after) {
      if (now < until)
        return;
      length = now < until + reset_after
                   ? std::clamp(2 * length, first, longest)
                   : first;
      until = now + length;
    }
  };

  backoff repairs_;
  backoff balancing_;
  boot_time slow_at_ = -memory;
  boot_time full_at_ = -memory;
};

} // namespace troupe
