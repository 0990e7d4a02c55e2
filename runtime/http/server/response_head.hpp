#pragma once

#include <string>

#include <troupe/runtime/http/api/route.hpp>

namespace troupe::http {

/// The status line and the headers, without `Content-Length` and the empty
/// line.
std::string response_headers(const api_answer& answer, unsigned version,
                             bool keep_alive);

/// All that precedes the body.
std::string response_head(const api_answer& answer, unsigned version,
                          bool keep_alive);

} // namespace troupe::http
