#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <troupe/runtime/http/api_types.hpp>

/// What those who look for problems ask of nodes and partitions.
namespace troupe::http {

inline bool runs(node_state x) {
  return x == node_state::up || x == node_state::draining
         || x == node_state::drained;
}

inline const node_row* find(const std::vector<node_row>& nodes,
                            const std::string& name) {
  auto found = std::ranges::find(nodes, name, &node_row::name);
  return found == nodes.end() ? nullptr : &*found;
}

inline bool runs(const std::vector<node_row>& nodes, const std::string& name) {
  auto* node = find(nodes, name);
  return node != nullptr && runs(node->state);
}

inline bool has_full_disk(const std::vector<node_row>& nodes,
                          const std::string& name) {
  auto* node = find(nodes, name);
  return node != nullptr && node->is_full;
}

inline bool has_roles(const node_row& node, const region_view& region) {
  return std::ranges::all_of(region.settings.roles, [&](auto& role) {
    return std::ranges::count(node.roles, role) > 0;
  });
}

// Of the hosts that run.
struct idle_hosts {
  idle_hosts(const region_view& region, const std::vector<node_row>& nodes) {
    for (auto& name : region.hosts) {
      auto* node = find(nodes, name);
      if (node == nullptr || !runs(node->state))
        continue;
      auto* why = node->state != node_state::up ? " is drained"
                  : node->weight == 0           ? " has the weight 0"
                  : !has_roles(*node, region)   ? " lacks a role"
                                                : nullptr;
      if (why == nullptr)
        others.push_back(name);
      else
        text += (text.empty() ? "" : ", ") + name + why;
    }
  }

  std::string text; // who gets neither partitions nor copies, and why
  std::vector<std::string> others;
};

inline bool awaits_restart(const partition_row& p) {
  return p.stage == partition_stage::pausing && p.next == p.owner;
}

} // namespace troupe::http
