#pragma once

#include <memory>

#include <troupe/runtime/http/server/long_response.hpp>

namespace troupe::http {

/// Writes one sequence of events as JSON Lines, a page at a time. A reader that
/// is too slow finds a gap.
std::shared_ptr<long_response> write_events(lent_connection connection,
                                            event_stream events,
                                            unsigned http_version,
                                            bool keeps_alive);

} // namespace troupe::http
