#pragma once

#include <troupe/runtime/ctl/output/show.hpp>

namespace troupe::ctl {

/// The lines for one `Job` of the HTTP API.
std::string show_job(const json& job);

} // namespace troupe::ctl
