#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <troupe/cluster/coordinator/long_stops.hpp>
#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/map/keepers_min.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Who could keep partitions of a durable region.
class keeper_places {
public:
  using node_map = std::map<node_id, node_record>;

  /// `full`: the nodes whose disks are; it has to outlive this. `least`: the
  /// region's `keepers_min`, which matters only beside those, and to
  /// `is_stuck`.
  keeper_places(const node_map& nodes, const region_record& region,
                std::span<const node_id> full = {}, std::size_t least = 0)
      : nodes_(nodes), region_(region), full_(full), least_(least) {}

  /// It goes, or has gone: others are to keep what it does.
  static bool goes(const node_map& nodes, node_id id) {
    auto i = nodes.find(id);
    return i == nodes.end() || i->second.intent == intent::drain
           || !i->second.is_member();
  }

  bool goes(node_id id) const { return goes(nodes_, id); }

  /// It would get no copy for its roles or its weight: it keeps those that it
  /// has until others do.
  bool is_unsuited(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end()
           && (i->second.weight == 0
               || !std::ranges::includes(i->second.roles,
                                         region_.settings.roles));
  }

  /// A host that may get copies.
  bool may_keep(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end() && i->second.available()
           && shard_map::can_host(region_, i->second);
  }
  bool may_own(node_id id, partition_id p) const {
    return may_keep(id) && shard_map::can_take(region_, p, nodes_.at(id));
  }
  /// It may own the partition, and suits it no less than that one.
  bool is_as_good(node_id id, node_id as, partition_id p) const {
    return may_own(id, p) && fit_of(id, p) <= fit_of(as, p);
  }
  bool is_full(node_id id) const { return std::ranges::count(full_, id) > 0; }
  /// One that may, and is none of them yet. A full one only if they would
  /// answer nothing without it.
  bool takes(node_id id, const keeper_set& now) const {
    auto runs = [&](node_id x) { return is_up(x); };
    return !now.has(id) && may_keep(id)
           && (!is_full(id)
               || std::cmp_less(std::ranges::count_if(now.nodes, runs),
                                least_));
  }
  /// The owner has room, but records nothing: it needs a keeper that has none.
  bool is_cramped(const assignment& a) const {
    auto lacks_room = [&](node_id id) { return is_full(id); };
    return !is_full(a.owner)
           && needs_full_keeper(a.keepers->nodes, lacks_room, least_);
  }
  bool is_up(node_id id) const {
    auto i = nodes_.find(id);
    return i != nodes_.end() && i->second.liveness == liveness::up;
  }
  /// How full the node is with so many copies.
  double load(node_id id, std::size_t copies) const {
    auto i = nodes_.find(id);
    auto weight = i == nodes_.end() ? 1 : std::max<double>(i->second.weight, 1);
    return static_cast<double>(copies) / weight;
  }
  /// How a node that is there suits the partition.
  fit fit_of(node_id id, partition_id p) const {
    return troupe::fit_of(nodes_.at(id), wanted_by(region_.settings.wants, p));
  }
  /// How many of the others are in that node's zone.
  std::size_t neighbours(node_id id, const std::vector<node_id>& among) const {
    auto zone = [&](node_id x) {
      auto i = nodes_.find(x);
      return i == nodes_.end() ? std::string_view{} : i->second.zone();
    };
    return static_cast<std::size_t>(std::ranges::count_if(
        among, [&](node_id x) { return x != id && zone(x) == zone(id); }));
  }
  /// All others of them share a zone, and that node is in another.
  bool is_alone_beyond(node_id id, const std::vector<node_id>& among) const {
    auto other = std::ranges::find_if(among, [&](auto x) { return x != id; });
    return other != among.end() && neighbours(id, among) == 0
           && neighbours(*other, among) + 2 == among.size();
  }
  bool has_zones() const {
    std::vector<node_id> all{region_.hosts.begin(), region_.hosts.end()};
    return !all.empty() && neighbours(all.front(), all) + 1 < all.size();
  }
  bool any_takes(const keeper_set& now) const {
    auto& hosts = region_.hosts;
    return std::any_of(hosts.begin(), hosts.end(),
                       [&](node_id id) { return takes(id, now); });
  }
  /// Fewer disks have it than are to, and more will.
  bool are_too_few(const keeper_set& now, std::size_t least) const {
    return now.nodes.size() < least && any_takes(now);
  }
  /// It can neither record nor start until somebody starts a node.
  bool is_stuck(const assignment& a, const long_stops& stopped) const {
    if (!a.keepers)
      return false;
    auto& all = a.keepers->nodes;
    auto there = std::ranges::count_if(all, [&](node_id id) {
      auto i = nodes_.find(id);
      return i != nodes_.end() && i->second.is_member()
             && !is_lost(i->second, stopped);
    });
    const bool gets_no_learner = a.awaits_restart() && !a.keepers->learner;
    return std::cmp_less(there, std::min(least_, all.size()))
           && (gets_no_learner || !any_takes(*a.keepers));
  }
  /// The node keeps what another one owns, and a third could have that instead.
  bool is_to_hand_on(node_id id, const assignment& a) const {
    return a.keepers && a.keepers->has(id) && a.owner != id && !a.is_set_aside()
           && any_takes(*a.keepers);
  }
  /// Its next owner is to get the state from the node, and will start without
  /// anybody's help.
  bool is_to_give(node_id id, const assignment& a,
                  const long_stops& stopped = {}) const {
    const bool spills = !a.keepers && region_.settings.spill != never_spills;
    return a.source == id && !a.quarantined && (!a.parked || spills)
           && !is_stuck(a, stopped);
  }
  /// The node has it on its disk, and all others that do go, or are down.
  static bool is_last(const node_map& nodes, node_id id, const assignment& a,
                      const long_stops& stopped = {}) {
    if (!a.keepers) // in memory: what it has saved there, and nobody loads
      return a.is_set_aside() && a.source_epoch && a.source == id;
    return a.keepers->has(id)
           && std::ranges::all_of(a.keepers->nodes, [&](node_id other) {
                return other == id || goes(nodes, other)
                       || is_lost(nodes.at(other), stopped);
              });
  }

private:
  static bool is_lost(const node_record& node, const long_stops& stopped) {
    return node.liveness == liveness::down
           && (node.intent != intent::restart || stopped.has(node));
  }

  const node_map& nodes_;
  const region_record& region_;
  std::span<const node_id> full_;
  std::size_t least_;
};

} // namespace troupe
