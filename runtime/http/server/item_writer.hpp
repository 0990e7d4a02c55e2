#pragma once

#include <troupe/runtime/http/server/long_response.hpp>

namespace troupe::http {

/// Writes the items of one subscription as server-sent events. The next portion
/// is requested only after the socket has taken the last, so a slow reader gets
/// a gap like any other subscriber.
std::shared_ptr<long_response> write_items(lent_connection connection,
                                           item_stream subscription);

} // namespace troupe::http
