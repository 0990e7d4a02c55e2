#pragma once

#include <string>
#include <vector>

#include <test/chaos/harness/cluster.hpp>

namespace troupe::chaos {

inline const std::string region_path = "/v1/regions/counter";

inline bool says(const std::string& text, const std::string& what) {
  return text.find(what) != std::string::npos;
}
inline bool says(counter_node& node, const std::string& what) {
  return says(node.child.output(), what);
}

/// Its number.
inline std::uint64_t last_event(counter_node& node) {
  auto all = node.events();
  return all.empty() ? 0 : all.back()["seq"].get<std::uint64_t>();
}

} // namespace troupe::chaos
