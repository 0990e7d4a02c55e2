#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <troupe/proto/link.pb.h>
#include <troupe/runtime/link/net.hpp>

namespace troupe::link {

/// One end of a byte stream through another member. A local socket pair
/// presents it as an ordinary socket, so TLS and the link's handshake run end
/// to end.
///
/// Out:     frames for the other end, the last of which is a CLOSE.
/// Errors:  a lost frame closes it, and the link's session resends.
/// Threads: the transport's thread.
class tunnel : public std::enable_shared_from_this<tunnel> {
public:
  /// Returns false if the frame was dropped.
  using sender = std::function<bool(proto::RelayFrame&)>;

  /// At most `window` bytes are in flight to the other end.
  tunnel(const executor& where, std::size_t window, sender send)
      : socket_(where), window_(window), send_(std::move(send)) {}

  /// Returns the link's socket, which is closed if no descriptor is left.
  tcp_socket start();
  void receive(const proto::RelayFrame& frame);
  void close();

  bool is_open() const { return socket_.is_open(); }
  steady_clock::time_point heard() const { return heard_; }

private:
  bool send(proto::RelayFrame::Kind kind, std::uint64_t offset,
            std::string_view bytes = {});
  void read();
  void write();

  tcp_socket socket_;
  const std::size_t window_;
  const sender send_;
  steady_clock::time_point heard_ = steady_clock::now();

  std::array<char, 60 << 10> input_{}; // a frame fits into one piece
  std::uint64_t sent_ = 0;
  std::uint64_t credited_ = 0;
  bool is_reading_ = false;

  std::string waiting_;
  std::string writing_;
  std::uint64_t received_ = 0;
  std::uint64_t reported_ = 0; // in the last CREDIT
  bool has_peer_closed_ = false;
};

} // namespace troupe::link
