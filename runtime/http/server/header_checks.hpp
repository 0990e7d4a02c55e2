#pragma once

#include <optional>

#include <boost/beast/http/message.hpp>

#include <troupe/runtime/http/api_error.hpp>

namespace troupe::http {

/// RFC 9112, 3.2: one Host, and a good one; of an absolute target that too.
std::optional<api_error>
check_host(const boost::beast::http::request_header<>& head);

/// Commands are taken from pages of this node, by all names that they give it.
std::optional<api_error>
check_origin(const boost::beast::http::request_header<>& head);

} // namespace troupe::http
