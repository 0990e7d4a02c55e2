#pragma once

#include <map>
#include <optional>
#include <vector>

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/cluster/node/cluster_time.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// One node's view of the cluster time. The leader takes the median of the
/// voters' wall clocks from their heartbeats, and the other nodes follow its
/// echoes. In between, the time runs on the monotonic clock.
///
/// Invariants: [INV-TIME-1], [INV-TIME-2] in cluster/README.md.
/// Threads:    none of its own.
class cluster_clock {
public:
  /// A node's reading counts for `lifetime` after its heartbeat. `last_time_ms`
  /// is as in `node_config`.
  cluster_clock(node_id self, boot_time lifetime, std::uint64_t last_time_ms)
      : self_(self),
        lifetime_(lifetime),
        last_time_(std::chrono::milliseconds(last_time_ms)) {}

  void set_own(boot_time now, std::uint64_t wall_ms);
  void write(proto::ClockReading& to) const;
  void follow(boot_time now, const proto::Echo& echo);

  /// These three on the leader.
  void heard(boot_time now, node_id from, const proto::Heartbeat& beat);
  void decide(boot_time now, const std::vector<node_id>& voters,
              const shard_map& map);
  void forget_others() { others_.clear(); }

  /// None until enough clocks have been compared.
  std::optional<clock_offset> offset() const { return cluster_; }
  /// How far this node's wall clock is ahead of the cluster time.
  clock_offset skew() const { return own_ - cluster_.value_or(own_); }
  std::uint64_t time_us(boot_time now) const {
    return time_at(now, trusted_offset(own_, cluster_.value_or(own_)));
  }

private:
  struct remote_clock {
    /// How far its monotonic clock is ahead of this node's. A delay makes that
    /// look smaller, so the largest value of two periods counts.
    clock_offset lead() const { return std::max(leads[0], leads[1]); }

    std::uint64_t incarnation = 0;
    boot_time heard_at{};
    boot_time period_end{};
    clock_offset leads[2]{clock_offset::min(), clock_offset::min()};
    proto::ClockReading reading{};
  };

  std::vector<node_id> electors(std::vector<node_id> voters,
                                const shard_map& map) const;

  node_id self_;
  boot_time lifetime_;
  clock_offset last_time_; // since 1970
  clock_offset own_{};
  std::optional<clock_offset> cluster_;
  boot_time last_echoed_{};
  std::map<node_id, remote_clock> others_;
};

} // namespace troupe
