#pragma once

#include <cerrno>

#include <boost/asio/error.hpp>

#include <sys/socket.h>
#include <unistd.h>

/// Sockets of this process alone. Those that Asio opens and accepts go on to
/// the programs that it starts, and keep its ports from its next start.
namespace troupe {

namespace detail {

template <class Socket, class Protocol>
void take_descriptor(Socket& to, const Protocol& how, int fd,
                     boost::system::error_code& why) {
  why = {};
  if (fd < 0)
    why = {errno, boost::asio::error::get_system_category()};
  else if (to.assign(how, fd, why); why)
    ::close(fd);
}

} // namespace detail

/// In place of `x.open(how, why)`, for acceptors too.
template <class Socket, class Protocol>
void open_own(Socket& x, const Protocol& how, boost::system::error_code& why) {
  int kind = how.type() | SOCK_CLOEXEC | SOCK_NONBLOCK;
  detail::take_descriptor(x, how, ::socket(how.family(), kind, how.protocol()),
                          why);
}

/// Of an acceptor that `open_own` opened, after it was waited for: nobody may
/// be there any more (would_block).
template <class Acceptor, class Socket>
void accept_own(Acceptor& from, Socket& to, boost::system::error_code& why) {
  auto where = from.local_endpoint(why);
  if (why)
    return;
  int kind = SOCK_CLOEXEC | SOCK_NONBLOCK;
  detail::take_descriptor(
      to, where.protocol(),
      ::accept4(from.native_handle(), nullptr, nullptr, kind), why);
}

} // namespace troupe
