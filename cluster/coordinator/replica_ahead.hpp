#pragma once

#include <string_view>

namespace troupe {

/// Follows the name of a replica with a longer log, to which a start has
/// yielded. That is a failure only if the replica is down or dropped by then.
inline constexpr std::string_view replica_ahead_suffix =
    " has events that this node's disk lacks";

} // namespace troupe
