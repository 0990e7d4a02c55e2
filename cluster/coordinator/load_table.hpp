#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// The load that the nodes have reported to this leader.
///
/// Threads: none of its own.
class load_table {
public:
  struct measurement {
    float calls = 0;
    float busy = 0;
    float error = 0;
    std::uint64_t bytes = 0;
    node_id node{};
    boot_time expires{0};

    /// Seconds per second, in handlers and around them.
    double cost() const;
  };

  void add(boot_time now, node_id from, const proto::NodeLoad& report,
           const shard_map& map);
  void forget(region_id region) { partitions_.erase(region); }

  /// After a move or a crash, this is the previous owner's measurement until
  /// the new owner has a reliable one.
  measurement of(boot_time now, partition_key key) const;
  /// The node's load, without the partitions of this region that `of` has.
  measurement beside(boot_time now, node_id node, region_id region) const;
  std::uint64_t stored_bytes(boot_time now, region_id region) const;
  proto::LoadSummary summary(boot_time now, const proto::LoadRequest& request,
                             const shard_map& map) const;

private:
  struct node_load {
    measurement total;
    std::map<region_id, measurement> listed; // the sums of reported partitions
    std::vector<proto::Load> keys;
    std::vector<proto::KeyTrouble> troubles;
  };

  std::map<region_id, std::vector<measurement>> partitions_;
  std::map<node_id, node_load> nodes_;
};

} // namespace troupe
