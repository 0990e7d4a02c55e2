#pragma once

#include <chrono>

namespace troupe::backup {

/// A node waits so long for the leader to take a command, and then names the
/// cause. Its client must wait longer.
inline constexpr std::chrono::seconds command_timeout{30};

} // namespace troupe::backup
