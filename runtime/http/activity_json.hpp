#pragma once

#include <cstdint>

#include <troupe/runtime/http/api_backend.hpp>
#include <troupe/runtime/http/to_json.hpp>

namespace troupe::http {

/// Sums the nodes' steps by their age, so that clocks need not agree. The
/// newest step gets the time `newest_ms`.
json activity_json(const activity_by_node& nodes, std::uint64_t newest_ms);

} // namespace troupe::http
