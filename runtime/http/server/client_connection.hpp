#pragma once

#include <memory>

#include <troupe/runtime/http/server/long_response.hpp>
#include <troupe/runtime/socket/websocket.hpp>

namespace troupe::http {

/// Accepts the WebSocket, and serves the client protocol on it.
///
/// Errors: a frame that violates the protocol and revoked credentials end the
///         connection, after a Goodbye that says why. A client that does not
///         read gets errors instead of replies, and loses the connection at
///         last.
std::shared_ptr<long_response> serve_client(lent_connection connection,
                                            const websocket::request& upgrade,
                                            const v1::Welcome& welcome);

} // namespace troupe::http
