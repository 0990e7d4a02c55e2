#pragma once

namespace troupe {

/// The reason why data loss cannot be accepted yet. Clients retry when they see
/// this text, which earlier releases also send.
inline constexpr const char* disk_reports_pending =
    "nodes have not said yet what their disks have";

} // namespace troupe
