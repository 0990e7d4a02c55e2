#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <troupe/cluster/coordinator/failure_detector.hpp>
#include <troupe/cluster/coordinator/link_checks.hpp>
#include <troupe/cluster/coordinator/load_table.hpp>
#include <troupe/cluster/coordinator/named_keys.hpp>
#include <troupe/cluster/coordinator/node_reports.hpp>
#include <troupe/cluster/coordinator/partitions_under_way.hpp>
#include <troupe/cluster/coordinator/stopped_nodes.hpp>

namespace troupe {

/// The leader's observations beyond the map, which all its planners share.
struct leader_view {
  /// The nodes that are not up, and since when.
  struct absences {
    std::map<node_id, boot_time> restarting; // have announced their return
    std::map<node_id, boot_time> joining;    // admitted, not heard yet
    std::map<node_id, boot_time> down;       // for any reason
  };

  explicit leader_view(const cluster_settings& initial)
      : settings(initial), detector(initial), under_way(initial.move_step) {}

  bool suspected(node_id id, boot_time now, const shard_map& map) const {
    auto* node = map.node(id);
    return node && detector.suspected(id, now, node->lease + node->margin);
  }

  /// Whether a move between the two may begin.
  bool has_link(boot_time now, node_id owner, node_id target) {
    return owner == target || links.is_proven(now, {owner, target});
  }

  bool is_settled(boot_time now) const {
    return now
           >= std::max(nodes_changed, regions_changed) + settings.stabilisation;
  }

  /// The node's id may be given to another node, or just has been.
  static bool is_replaced(node_id id, const shard_map& map) {
    auto* node = map.node(id);
    return !node || node->liveness == liveness::joining;
  }

  void update_nodes(boot_time now, const shard_map& map) {
    nodes_at = map.version();
    auto track = [now](auto& nodes, node_id id, bool is_absent) {
      if (is_absent)
        nodes.emplace(id, now);
      else
        nodes.erase(id);
    };
    for (auto& [id, node] : map.nodes()) {
      track(away.restarting, id,
            node.intent == intent::restart && node.liveness != liveness::up);
      track(away.joining, id, node.liveness == liveness::joining);
      track(away.down, id, node.liveness == liveness::down);
    }
    std::erase_if(damaged,
                  [&](auto& copy) { return is_replaced(copy.second, map); });
  }

  /// The leader's own pause counts against no other node.
  void stood_still(boot_time now, boot_time span) {
    detector.stood_still(now, span);
    under_way.stood_still(now, span);
    nodes_changed = std::min(now, nodes_changed + span);
    came_up = std::min(now, came_up + span);
    for (auto* nodes : {&away.restarting, &away.joining})
      for (auto& [id, since] : *nodes)
        since = std::min(now, since + span);
  }

  cluster_settings settings;
  failure_detector detector;
  node_reports reports;
  link_checks links{settings};
  load_table load;
  partitions_under_way under_way;
  stopped_nodes stopped;
  absences away;
  troupe::named_keys named_keys;
  std::set<std::pair<partition_key, node_id>> damaged; // unreadable replicas
  boot_time led_since{0};
  boot_time nodes_changed{0};   // the last join or announced leave
  boot_time came_up{0};         // the last start of any node
  boot_time regions_changed{0}; // the last change of any region
  log_index nodes_at;           // the last entry that changed any node
};

} // namespace troupe
