#pragma once

#include <string>
#include <vector>

namespace troupe::ctl {

/// The kinds of events that this release knows, as events name them.
std::vector<std::string> event_kinds();

} // namespace troupe::ctl
