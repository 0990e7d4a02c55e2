#pragma once

#include <mutex>
#include <optional>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/api_types.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// As `data_plane::time_ms`, also before the node has started.
inline std::uint64_t cluster_ms(const data_plane& plane) {
  return plane.is_attached() ? plane.time_ms(boot_now()) : wall_ms();
}

/// Reports a wall clock that disagrees with the cluster time, and jumps of the
/// cluster time itself.
///
/// Threads: the coordinator's; `problem` on any.
class clock_watch {
public:
  explicit clock_watch(metrics::registry& metrics);

  void look(const node_core& core, boot_time now);
  std::optional<http::problem> problem() const;

private:
  void look_at_skew(const std::string& node, clock_offset skew, boot_time now);
  void report(http::problem what, boot_time until);

  metrics::gauge& skew_;
  metrics::counter& faults_;
  std::optional<clock_offset> last_offset_;
  /// A node learns a moment later that the other clocks have jumped too.
  boot_time agreed_at_{};
  clock_offset reported_skew_{}; // zero: none

  mutable std::mutex mutex_; // guards the rest
  http::problem problem_;
  boot_time shown_until_{};
};

} // namespace troupe
