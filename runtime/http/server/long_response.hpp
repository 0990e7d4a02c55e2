#pragma once

#include <functional>
#include <memory>
#include <string>

#include <troupe/runtime/http/server/server_core.hpp>
#include <troupe/runtime/socket/stream.hpp>

namespace troupe::http {

/// A response that takes over its connection.
///
/// Threads: all members run on the thread of the stream.
class long_response {
public:
  virtual ~long_response() = default;
  /// The server stops.
  virtual void finish() = 0;
};

/// The parts of a connection that clients and watchers take over.
struct lent_connection {
  std::shared_ptr<server_core> core;
  std::shared_ptr<http::stream> stream;
  std::string address; // of the peer, for the log
  /// Identifies the caller by the current rules and certificates.
  std::function<result<caller>()> identify;
  /// Called once. If no read or write is open, the peer gets time to read.
  std::function<void(bool is_quiet)> done;
};

} // namespace troupe::http
