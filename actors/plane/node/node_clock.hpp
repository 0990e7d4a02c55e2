#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <unordered_set>
#include <vector>

#include <caf/actor_control_block.hpp>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/node/cluster_time.hpp>

namespace troupe {

/// The node's own time, the cluster time, and the node's lease.
///
/// Threads: any.
class node_clock {
public:
  /// Keeps the references.
  node_clock(const std::function<boot_time()>& now,
             const std::function<std::uint64_t()>& wall_ms)
      : now_(now), wall_ms_(wall_ms) {}

  boot_time now() const { return now_(); }
  /// The cluster time in milliseconds since 1970. `now` must be current. Until
  /// the node has had a lease, it may be the node's own time.
  std::uint64_t time_ms(boot_time now) const;
  void set_cluster_clock(std::optional<clock_offset> offset);

  void tick(boot_time now) {
    second_ = static_cast<std::uint32_t>(now / std::chrono::seconds{1});
  }
  /// The second of the last tick, as a cheap clock.
  std::uint32_t second() const {
    return second_.load(std::memory_order_relaxed);
  }

  boot_time lease_end() const {
    return lease_end_.load(std::memory_order_acquire);
  }
  void lease_extended(boot_time end);
  /// Calls the partition's `lease_extended` once at the next extension, however
  /// often it asks. Each call may cause two new requests, for mail and output.
  void notify_of_lease(caf::strong_actor_ptr who);
  /// Releases the partitions that wait for the lease.
  void end();

private:
  static constexpr auto no_clock = clock_offset::min();

  const std::function<boot_time()>& now_;
  const std::function<std::uint64_t()>& wall_ms_;
  std::atomic<boot_time> lease_end_{};
  std::atomic<clock_offset> cluster_clock_{no_clock};
  std::atomic<std::uint32_t> second_{0};

  std::mutex mutex_; // guards the rest
  bool has_ended_ = false;
  std::vector<caf::strong_actor_ptr> stalled_; // in order of arrival
  std::unordered_set<caf::actor_id> stalled_ids_;
};

} // namespace troupe
