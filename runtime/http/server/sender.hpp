#pragma once

#include <troupe/runtime/http/api/api_request.hpp>
#include <troupe/runtime/socket/stream.hpp>

#include <boost/beast/http/message.hpp>

namespace troupe::http {

/// What a connection tells of who is at its other end, once they have greeted:
/// the address, and the names in a certificate. For all its requests.
api_request sender_of(stream& connection);

/// The request with this header, by that sender; without its body.
api_request with_head(api_request sender,
                      const boost::beast::http::request_header<>& head);

} // namespace troupe::http
