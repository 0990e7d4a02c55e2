#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/basic_resolver.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <troupe/runtime/link/host_port.hpp>

namespace troupe::tls {
class channel;
}

/// What the link layer uses of Boost.Asio, with the executor's type fixed:
/// one thread runs each context.
namespace troupe::link {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using executor = asio::io_context::executor_type;
using tcp_socket = asio::basic_stream_socket<tcp, executor>;
using tcp_resolver = asio::ip::basic_resolver<tcp, executor>;
using steady_clock = std::chrono::steady_clock;
using steady_timer =
    asio::basic_waitable_timer<steady_clock, asio::wait_traits<steady_clock>,
                               executor>;

std::string to_string(const tcp::endpoint& x);

/// The address that a node with this listening address also dials from, so that
/// its peers know it by one address. Nothing: the system chooses, as for names
/// and wildcards.
std::optional<asio::ip::address> source_of(std::string_view listen);

/// Small frames leave at once; what the kernel holds unsent stays small, so
/// that control frames do not queue behind it.
void tune(tcp_socket& socket);

/// Another descriptor of a socket, for threads that write in turns with its
/// owner. Closed with this; none: there was none to be had.
///
/// Threads: one at a time.
class socket_copy {
public:
  socket_copy() = default;
  /// `seal`: what all bytes go through first; none: they are plain.
  explicit socket_copy(tcp_socket& of,
                       std::shared_ptr<tls::channel> seal = nullptr);
  ~socket_copy();
  socket_copy(socket_copy&& other) noexcept
      : fd_(std::exchange(other.fd_, -1)), seal_(std::move(other.seal_)) {}
  socket_copy& operator=(socket_copy&& other) noexcept {
    std::swap(fd_, other.fd_);
    seal_.swap(other.seal_);
    return *this;
  }

  explicit operator bool() const { return fd_ >= 0; }

  /// Writes what the socket takes at once, and takes that off `slices`; what is
  /// sealed is taken off too. True: all went out. If it fails, the owner of the
  /// socket will see why.
  bool write(std::vector<std::string_view>& slices);

  /// Something was sealed that the socket did not take: it has to go first.
  bool is_behind() const;

  /// Whether the peer's machine has acknowledged anything within `silence`;
  /// zero: all that was sent, whenever that was.
  bool is_acknowledged(std::chrono::milliseconds silence) const;

private:
  int fd_ = -1;
  std::shared_ptr<tls::channel> seal_;
};

} // namespace troupe::link
