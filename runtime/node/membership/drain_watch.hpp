#pragma once

#include <troupe/cluster/map/pause_after.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/membership/map_mirror.hpp>

namespace troupe {

/// Notices when this node has been drained.
///
/// Threads: the coordinator's.
class drain_watch {
public:
  void check(const node_core& core, const map_mirror& map, boot_time now) {
    if (now < next_check_)
      return;
    next_check_ = now + pause_after(core.map().partitions());
    auto* self = core.map().node(core.config().self);
    if (!self || self->liveness != liveness::up
        || self->intent != intent::drain) {
      is_drained_ = false;
    } else if (!is_drained_ && !map.is_needed(self->id)) {
      is_drained_ = true;
      if (auto region = map.region_that_needs(self->id))
        logger().warn("{}: drained: it owns no partition, but region {} cannot "
                      "commit events without its disk: see troupectl health",
                      self->name, for_people(*region));
      else
        logger().info("{}: drained: it owns no partition, and may be stopped",
                      self->name);
    }
  }

  /// The node is being removed, and other nodes have all its data.
  bool is_ready_for_removal(const node_core& core) const {
    auto* self = core.map().node(core.config().self);
    return is_drained_ && self && self->decommissioned
           && !core.map().has_last_copy(self->id);
  }

private:
  boot_time next_check_{0};
  bool is_drained_ = false;
};

} // namespace troupe
