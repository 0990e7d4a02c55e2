#pragma once

#include <troupe/cluster/coordinator/coordinator.hpp>

namespace troupe::test {

/// The leader takes the links between the first nodes as proven, for good.
inline void prove_links(coordinator& leader, std::uint64_t nodes) {
  constexpr boot_time later = std::chrono::years{100};
  for (std::uint64_t owner = 1; owner <= nodes; ++owner)
    for (std::uint64_t target = 1; target <= nodes; ++target)
      leader.link_checked(later, {node_id{owner}, node_id{target}}, later);
}

} // namespace troupe::test
