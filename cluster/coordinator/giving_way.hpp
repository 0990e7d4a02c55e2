#pragma once

#include <string_view>

namespace troupe {

/// Why a start has given way to a keeper, behind that one's name. It counts as
/// failed only if that keeper is down, or dropped, by then.
inline constexpr std::string_view has_events_lacking =
    " has events that this node's disk lacks";

} // namespace troupe
