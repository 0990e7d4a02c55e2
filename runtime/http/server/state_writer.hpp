#pragma once

#include <memory>

#include <troupe/runtime/http/server/long_response.hpp>

namespace troupe::http {

/// Writes the states of one entity as server-sent events. The next state is
/// requested only after the socket has taken the last, so a slow reader skips
/// states and costs no memory.
std::shared_ptr<long_response> write_states(lent_connection connection,
                                            state_stream entity);

} // namespace troupe::http
