#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <troupe/cluster/raft/types.hpp>

namespace troupe::upgrade {

inline constexpr std::string_view stop_all_nodes =
    "stop all nodes, then start them with the new release, which converts "
    "their data";

/// Whether the map on a node's disk is above this level, or below it without an
/// entry that raises it to exactly this level. The snapshot is a MapSnapshot.
///
/// Such a node must link to no node of an earlier release, which would follow
/// the map by its own rules. [INV-UPGRADE-2]
bool is_outside_level(std::uint32_t level, std::string_view snapshot,
                      std::span<const raft::entry> log);

} // namespace troupe::upgrade
