#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/protocol/protocol.hpp>

namespace troupe::protocol {

/// Parses and checks the frames that a node receives on one connection.
///
/// In:      any bytes.
/// Errors:  a violation of the protocol. No part of such a frame may run, and
///          the connection must end.
/// Threads: none of its own.
class frame_reader {
public:
  failure read(std::string_view bytes, v1::ClientFrame& frame);

  const std::string& client_id() const { return client_id_; }
  /// The greatest id in all valid frames.
  std::uint64_t last_request() const { return last_request_; }

private:
  std::string client_id_;
  std::uint64_t last_request_ = 0;
};

} // namespace troupe::protocol
