#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include <troupe/cluster/map/types.hpp>

namespace troupe::keep {

/// What the owner of a partition knows of those that keep it.
struct finding {
  partition_key key;
  std::vector<node_id> missed; // that its answers wait for; a silent learner
  bool level = false;          // the learner has all
  node_id refuses = {}; // a keeper: it has kept more, or knows of a later owner
  bool ahead = false;   // that one has rows which the start would cut off
  troupe::epoch of = {}; // the actor that has recorded last
  /// Answers wait for a node to get rows that the owner cannot read. These
  /// keepers have all that is kept, and could go on in its place.
  std::vector<node_id> heirs = {};
};

/// So many others have the partition, or are getting it, that a copy on this
/// node is of no use.
inline bool is_spare(const assignment& a, node_id on,
                     std::size_t wanted = region_settings::copies) {
  return a.stage == stage::running && a.owner != on && a.keepers
         && !a.keepers->has(on) && a.keepers->learner != on
         && a.keepers->places() >= wanted;
}

/// The keepers that the owner of a partition wishes for, once it `runs` itself
/// among them. None: it has them. They may be too many: who goes then is the
/// leader's choice. [INV-KEEP-8]
inline std::optional<keeper_set>
wish(const keeper_set& now, node_id owner, bool runs, const finding& what,
     std::size_t least, const std::function<bool(node_id)>& stays) {
  auto next = now;
  auto& nodes = next.nodes;
  auto add = [&](node_id node) {
    if (!next.has(node))
      nodes.push_back(node);
    if (next.learner == node)
      next.learner = {};
  };
  if (runs)
    add(owner);
  if (what.level && next.learner)
    add(node_id{next.learner});
  auto drop = [&](const std::function<bool(node_id)>& which, std::size_t left) {
    for (auto i = nodes.begin(); i != nodes.end() && nodes.size() > left;)
      i = *i != owner && which(*i) ? nodes.erase(i) : std::next(i);
  };
  auto missed = [&](node_id x) {
    return std::ranges::count(what.missed, x) > 0;
  };
  if (missed(next.learner))
    next.learner = {};
  // A start that waits anyway lets none go that is down: if that comes back
  // first, it can tell that the owner's disk is an earlier copy.
  auto is_away = [&](node_id x) { return missed(x) && !stays(x); };
  auto away = static_cast<std::size_t>(std::ranges::count_if(nodes, is_away));
  if (runs || nodes.size() - away >= least)
    drop(missed, least);
  drop([&](node_id x) { return !stays(x); }, region_settings::copies);
  if (nodes == now.nodes && next.learner == now.learner)
    return std::nullopt;
  return next;
}

} // namespace troupe::keep
