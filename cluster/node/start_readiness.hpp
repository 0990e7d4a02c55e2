#pragma once

#include <map>
#include <string>

#include <troupe/cluster/node/node_context.hpp>

namespace troupe {

/// For each connected peer, the member that relays the link. None: it is
/// direct.
using link_paths = std::map<node_id, node_id>;

/// Decides when a node has started so completely that the next one may stop: it
/// has direct links to the members that are up, and the replicas that it can
/// keep. A detour does not count, because its relay may be the next node to
/// stop.
///
/// The decision is final, so a later failure elsewhere does not reverse it.
///
/// Threads: none of its own.
class start_readiness {
public:
  /// Without progress, the node then serves as it is. DNS caches expire sooner.
  static constexpr std::chrono::seconds patience{60};

  struct observation {
    node_id self;
    const shard_map& map;
    const leader_findings& findings;
    const link_paths& paths;
    const node_facts& facts;
    std::size_t unannounced_regions = 0;
  };

  /// Call it once the node is up in the map.
  void update(boot_time now, const observation& seen);
  /// What the node still waits for. Empty: it is ready.
  const std::string& awaited() const { return awaited_; }

private:
  std::string awaited_ = "its cluster";
  std::size_t fewest_missing_ = SIZE_MAX;
  boot_time progress_at_{};
  boot_time next_update_{};
};

} // namespace troupe
