#pragma once

#include <troupe/cluster/node/node_context.hpp>

namespace troupe {

/// Reports this node's partitions whose handlers overrun, or that run without a
/// lease.
class partition_watch {
public:
  explicit partition_watch(node_context& node) : node_(node) {}

  void watch_handlers(boot_time now);
  void watch_lease(boot_time now);
  void forget_deleted(boot_time now);
  boot_time degraded_since() const {
    return degraded_.empty() ? boot_time{0} : degraded_.begin()->second.since;
  }

private:
  struct degradation {
    boot_time since;
    std::string region;
    std::size_t alerts = 0; // given
  };

  void tell_degraded(boot_time now, region_id id, proto::EventKind kind,
                     const char* cause);

  node_context& node_;
  std::map<region_id, degradation> degraded_;
  boot_time handlers_watched_{0}; // last
};

} // namespace troupe
