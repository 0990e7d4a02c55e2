#pragma once

namespace troupe {

/// Tells the log, once a minute, that the process has no descriptors left.
///
/// Threads: any.
void warn_of_no_descriptors();

} // namespace troupe
