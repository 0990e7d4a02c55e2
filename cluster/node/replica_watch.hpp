#pragma once

#include <troupe/cluster/node/node_context.hpp>

namespace troupe {

/// Reports durable partitions that wait for a replica, and gives up those that
/// another node could serve.
class replica_watch {
public:
  explicit replica_watch(node_context& node) : node_(node) {}

  void tick(boot_time now);
  void yield_stuck(boot_time now);
  void waits_for_disk(boot_time now, partition_key key, node_id replica);
  /// True: the partition is given up.
  bool cannot_read(partition_key key, const std::vector<node_id>& successors,
                   const std::set<node_id>& damaged);
  std::vector<partition_key> stranded(boot_time now, boot_time since) const;

  void reachable(node_id peer) { linked_.insert(peer); }
  void unreachable(node_id peer) { linked_.erase(peer); }
  /// The links and disks that have failed this node for some time.
  outage_set own_outages(boot_time now);
  void forget_missing_links() { unlinked_.clear(); }

private:
  struct blockage {
    proto::Event event;
    boot_time since, last; // the first and the latest report
  };

  void end_blockages(boot_time now);
  void yield_starts_without_space(boot_time now);
  void report_stranded(boot_time now);

  node_context& node_;
  std::map<std::pair<region_id, node_id>, blockage> blocked_;
  std::set<node_id> linked_;
  std::map<node_id, boot_time> unlinked_; // since when, although they are up
  std::set<region_id> stranded_;          // already reported
  boot_time next_stranded_check_{0};
  std::set<region_id> stuck_; // they delayed the shutdown at the last check
  boot_time next_stuck_check_{0};
};

} // namespace troupe
