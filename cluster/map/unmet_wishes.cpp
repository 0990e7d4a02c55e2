#include <troupe/cluster/map/unmet_wishes.hpp>

#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

const std::string& unmet_wishes::of(partition_id p) {
  static const std::string none;
  auto wants = wanted_by(region_.settings.wants, p);
  auto owner = nodes_.find(region_.partitions[p].owner);
  if (owner != nodes_.end() && fit_of(owner->second, wants) == fit::good)
    return none;
  auto [found, fresh] = reasons_.try_emplace(wants);
  if (fresh)
    found->second = reason(wants);
  return found->second;
}

std::string unmet_wishes::reason(std::string_view wants) const {
  std::string away;
  bool reserved = false;
  for (const auto& [id, node] : nodes_) {
    bool member = node.is_member();
    reserved = reserved || (member && node.reserved);
    if (!member || fit_of(node, wants) != fit::good)
      continue;
    bool hosts = shard_map::can_host(region_, node);
    if (hosts && node.available())
      return {};
    away += (away.empty() ? "" : ", ") + node.name
            + (!hosts                           ? " does not host the region"
               : node.liveness != liveness::up  ? " is not up"
               : node.intent == intent::drain   ? " is drained"
               : node.intent == intent::restart ? " restarts"
                                                : " takes no partitions");
  }
  away = for_people(away, 200);
  std::string label{wants};
  if (wants.empty() && !reserved)
    return {}; // it waits for any node
  if (away.empty())
    return wants.empty() ? "all nodes are reserved" : "no node has " + label;
  return (wants.empty() ? "all others are reserved: "
                        : "no node with " + label + " is there: ")
         + away;
}

} // namespace troupe
