#pragma once

#include <map>
#include <optional>
#include <vector>

#include <troupe/cluster/coordinator/leader_view.hpp>
#include <troupe/cluster/coordinator/replica_health.hpp>
#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/coordinator/replica_ranking.hpp>

namespace troupe {

/// The replicas and learners on each node. They are counted on first use.
class replica_counts {
public:
  std::size_t& of(node_id node, const shard_map& map);

private:
  std::map<node_id, std::size_t> counts_;
};

/// The reasons for which a partition with three sound replicas gets another.
enum class improvement : std::uint8_t {
  none,
  placement, // a better affinity or zone
  balance,   // the same, or an emptier disk
};

/// Describes the nodes to the ranking rule, for the partitions of one region.
/// It is valid while one entry is built.
class replica_candidates {
public:
  struct surroundings {
    boot_time now;
    const shard_map& map;
    const leader_view& view;
    const std::map<node_id, replica_health>& health;
    replica_counts& counts;
  };

  replica_candidates(surroundings in, const region_record& region);
  replica_candidates(const replica_candidates&) = delete;
  replica_candidates& operator=(const replica_candidates&) = delete;

  /// The partition's best replicas. None: its replicas stay as they are.
  std::optional<std::vector<node_id>> best(partition_id p, node_id move_target,
                                           improvement wanted);

private:
  /// A node that may get replicas of the region.
  struct host {
    const node_record* node;
    std::string_view zone;
    replica_health health;
    bool is_low_on_space;
    const std::size_t* count;
  };
  struct partition;

  replica_health health_of(node_id id) const;
  eligibility condition_of(const assignment& a, node_id replica) const;
  bool awaits_restart(const replica_set& replicas) const;
  bool is_badly_placed(partition_id p) const;
  replica_candidate describe_holder(const partition& of, node_id id);
  bool may_get_replica(const partition& of, const host& one) const;
  const std::vector<host>& hosts();

  surroundings in_;
  const region_record& region_;
  const std::vector<node_id> full_;
  const std::size_t replicas_min_;
  const replica_placement placement_;
  const bool has_zones_;
  std::optional<std::vector<host>> hosts_;
};

} // namespace troupe
