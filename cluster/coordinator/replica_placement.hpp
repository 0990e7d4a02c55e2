#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <troupe/cluster/coordinator/stopped_nodes.hpp>
#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/map/replicas_min.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Queries about which nodes can hold replicas of a durable region.
class replica_placement {
public:
  using node_map = std::map<node_id, node_record>;

  /// `full`, the nodes with full disks, must outlive this object. `minimum`,
  /// the `replicas_min`, is needed only with `full` and for `is_stuck`.
  replica_placement(const node_map& nodes, const region_record& region,
                    std::span<const node_id> full = {}, std::size_t minimum = 0)
      : nodes_(nodes), region_(region), full_(full), minimum_(minimum) {}

  /// The node drains or has left, so its replicas must move to other nodes.
  static bool is_leaving(const node_map& nodes, node_id id) {
    auto i = nodes.find(id);
    return i == nodes.end() || i->second.intent == intent::drain
           || !i->second.is_member();
  }

  bool is_leaving(node_id id) const { return is_leaving(nodes_, id); }

  /// The node's roles or weight rule out new replicas. Its existing replicas
  /// stay until they are replaced.
  bool is_unsuited(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end()
           && (i->second.weight == 0
               || !std::ranges::includes(i->second.roles,
                                         region_.settings.roles));
  }

  bool may_replicate(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end() && i->second.available()
           && shard_map::can_host(region_, i->second);
  }
  bool may_own(node_id id, partition_id p) const {
    return may_replicate(id) && shard_map::can_take(region_, p, nodes_.at(id));
  }
  /// `id` may own the partition, and its affinity is no worse than `as`'s.
  bool is_as_good(node_id id, node_id as, partition_id p) const {
    return may_own(id, p) && fit_of(id, p) <= fit_of(as, p);
  }
  bool is_full(node_id id) const { return std::ranges::count(full_, id) > 0; }
  /// The node may join the replica set. A full node may do so only if too few
  /// replicas are up to commit without it.
  bool can_join(node_id id, const replica_set& replicas) const {
    auto runs = [&](node_id x) { return is_up(x); };
    return !replicas.has(id) && may_replicate(id)
           && (!is_full(id)
               || std::cmp_less(std::ranges::count_if(replicas.nodes, runs),
                                minimum_));
  }
  /// The owner has free space, but its commits need a replica that has none.
  bool is_blocked_by_full(const assignment& a) const {
    auto has_full_disk = [&](node_id id) { return is_full(id); };
    return !is_full(a.owner)
           && needs_full_replica(a.replicas->nodes, has_full_disk, minimum_);
  }
  bool is_up(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end() && i->second.liveness == liveness::up;
  }
  double load(node_id id, std::size_t count) const {
    auto i = nodes_.find(id);
    auto weight = i == nodes_.end() ? 1 : std::max<double>(i->second.weight, 1);
    return static_cast<double>(count) / weight;
  }
  /// The partition's affinity for the node, which must be in the map.
  fit fit_of(node_id id, partition_id p) const {
    return troupe::fit_of(nodes_.at(id), wanted_by(region_.settings.wants, p));
  }
  std::size_t zone_peers(node_id id, const std::vector<node_id>& among) const {
    auto zone = [&](node_id x) {
      auto i = nodes_.find(x);
      return i == nodes_.end() ? std::string_view{} : i->second.zone();
    };
    return static_cast<std::size_t>(std::ranges::count_if(
        among, [&](node_id x) { return x != id && zone(x) == zone(id); }));
  }
  /// All other nodes of `among` share one zone, and `id` is in another.
  bool is_zone_outlier(node_id id, const std::vector<node_id>& among) const {
    auto other = std::ranges::find_if(among, [&](auto x) { return x != id; });
    return other != among.end() && zone_peers(id, among) == 0
           && zone_peers(*other, among) + 2 == among.size();
  }
  bool has_zones() const {
    std::vector<node_id> all{region_.hosts.begin(), region_.hosts.end()};
    return !all.empty() && zone_peers(all.front(), all) + 1 < all.size();
  }
  bool any_can_join(const replica_set& replicas) const {
    auto& hosts = region_.hosts;
    return std::any_of(hosts.begin(), hosts.end(),
                       [&](node_id id) { return can_join(id, replicas); });
  }
  /// The set is below the minimum, and a node is available to join it.
  bool must_grow(const replica_set& replicas, std::size_t minimum) const {
    return replicas.nodes.size() < minimum && any_can_join(replicas);
  }
  /// The partition can neither commit nor start until a node is started.
  bool is_stuck(const assignment& a, const stopped_nodes& stopped) const {
    if (!a.replicas)
      return false;
    auto& all = a.replicas->nodes;
    auto remaining = std::ranges::count_if(all, [&](node_id id) {
      auto i = nodes_.find(id);
      return i != nodes_.end() && i->second.is_member()
             && !is_lost(i->second, stopped);
    });
    const bool gets_no_learner = a.awaits_restart() && !a.replicas->learner;
    return std::cmp_less(remaining, std::min(minimum_, all.size()))
           && (gets_no_learner || !any_can_join(*a.replicas));
  }
  /// The node is a follower, and another node could take over its replica.
  bool must_move_replica(node_id id, const assignment& a) const {
    return a.replicas && a.replicas->has(id) && a.owner != id
           && !a.is_set_aside() && any_can_join(*a.replicas);
  }
  /// The partition's next owner needs the state from this node, and will start
  /// without an operator's help.
  bool must_supply_state(node_id id, const assignment& a,
                         const stopped_nodes& stopped = {}) const {
    const bool spills = !a.replicas && region_.settings.spill != never_spills;
    return a.source == id && !a.quarantined && (!a.parked || spills)
           && !is_stuck(a, stopped);
  }
  /// The node stores the partition, and all other replicas leave or are lost.
  static bool is_last_replica(const node_map& nodes, node_id id,
                              const assignment& a,
                              const stopped_nodes& stopped = {}) {
    if (!a.replicas) // not durable: a saved snapshot that no node is loading
      return a.is_set_aside() && a.source_epoch && a.source == id;
    return a.replicas->has(id)
           && std::ranges::all_of(a.replicas->nodes, [&](node_id other) {
                return other == id || is_leaving(nodes, other)
                       || is_lost(nodes.at(other), stopped);
              });
  }

private:
  static bool is_lost(const node_record& node, const stopped_nodes& stopped) {
    return node.liveness == liveness::down
           && (node.intent != intent::restart || stopped.is_stopped(node));
  }

  const node_map& nodes_;
  const region_record& region_;
  std::span<const node_id> full_;
  std::size_t minimum_;
};

} // namespace troupe
