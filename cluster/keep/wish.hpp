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
  std::vector<node_id> missed; // that its answers wait for
  bool level = false;          // the learner has all
};

/// How many of these others are in the zone of a node.
using neighbour_count =
    std::function<std::size_t(node_id, const std::vector<node_id>&)>;

/// The keepers that the owner of a partition wishes for, once it `runs` itself
/// among them. None: it has them. [INV-KEEP-8]
inline std::optional<keeper_set> wish(const keeper_set& now, node_id owner,
                                      bool runs, const finding& what,
                                      std::size_t least,
                                      const std::function<bool(node_id)>& stays,
                                      const neighbour_count& neighbours) {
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
  drop(
      [&](node_id x) {
        return std::find(what.missed.begin(), what.missed.end(), x)
               != what.missed.end();
      },
      least);
  drop([&](node_id x) { return !stays(x); }, region_settings::copies);
  for (auto most = nodes.size(); most-- > 0;) // from the fullest zone
    drop([&](node_id x) { return neighbours(x, nodes) >= most; },
         region_settings::copies);
  if (nodes == now.nodes && next.learner == now.learner)
    return std::nullopt;
  return next;
}

} // namespace troupe::keep
