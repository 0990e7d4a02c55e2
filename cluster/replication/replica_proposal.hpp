#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include <troupe/cluster/map/types.hpp>

namespace troupe::replication {

/// The result of an owner's check of one partition's replicas.
struct finding {
  partition_key key;
  /// Replicas or a learner that should be dropped, the longest silent first.
  std::vector<node_id> lagging;
  bool learner_caught_up = false;
  node_id refused_by = {};  // has committed more, or knows a later owner
  bool is_ahead = false;    // it has entries that the start would truncate
  troupe::epoch epoch = {}; // of the last appended entry
  /// Set if commits wait for a follower to get entries that the owner cannot
  /// read: the in-sync replicas that have all commits and could take over.
  std::vector<node_id> successors = {};
};

/// Whether the replica on this node is unnecessary, because enough other nodes
/// have the partition or are catching up.
inline bool is_spare(const assignment& a, node_id on,
                     std::size_t wanted = region_settings::copies) {
  return a.stage == stage::running && a.owner != on && a.replicas
         && !a.replicas->has(on) && a.replicas->learner != on
         && a.replicas->places() >= wanted;
}

/// The replica set that an owner proposes, or nothing if it is unchanged. It
/// includes the owner once that `is_running`. If the set is too large, the
/// leader chooses the replica to remove. [INV-KEEP-8]
inline std::optional<replica_set>
next_replica_set(const replica_set& current, node_id owner, bool is_running,
                 const finding& found, std::size_t minimum,
                 const std::function<bool(node_id)>& stays) {
  auto next = current;
  auto& nodes = next.nodes;
  auto add = [&](node_id node) {
    if (!next.has(node))
      nodes.push_back(node);
    if (next.learner == node)
      next.learner = {};
  };
  if (is_running)
    add(owner);
  if (found.learner_caught_up && next.learner)
    add(node_id{next.learner});
  auto drop = [&](const std::function<bool(node_id)>& which, std::size_t left) {
    for (auto i = nodes.begin(); i != nodes.end() && nodes.size() > left;)
      i = *i != owner && which(*i) ? nodes.erase(i) : std::next(i);
  };
  auto is_lagging = [&](node_id x) {
    return std::ranges::count(found.lagging, x) > 0;
  };
  if (is_lagging(next.learner))
    next.learner = {};
  // A start that must wait anyway drops no replica that is down. If that
  // replica returns first, it can show that the owner's disk is an old copy.
  auto is_away = [&](node_id x) { return is_lagging(x) && !stays(x); };
  auto away = static_cast<std::size_t>(std::ranges::count_if(nodes, is_away));
  if (is_running || nodes.size() - away >= minimum)
    for (auto node : found.lagging)
      drop([&](node_id x) { return x == node; }, minimum);
  drop([&](node_id x) { return !stays(x); }, region_settings::copies);
  if (nodes == current.nodes && next.learner == current.learner)
    return std::nullopt;
  return next;
}

} // namespace troupe::replication
