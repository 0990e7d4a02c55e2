#include <troupe/runtime/link/net.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <troupe/runtime/tls/channel.hpp>

namespace troupe::link {

namespace {

constexpr int unsent_bytes_max = 256 << 10;

} // namespace

std::string to_string(const tcp::endpoint& x) {
  auto host = x.address().to_string();
  if (x.address().is_v6())
    host = "[" + host + "]";
  return host + ":" + std::to_string(x.port());
}

std::optional<asio::ip::address> source_of(std::string_view listen) {
  auto where = parse_address(listen);
  if (!where)
    return std::nullopt;
  error_code e;
  auto out = asio::ip::make_address(where->host, e);
  if (e || out.is_unspecified())
    return std::nullopt;
  return out;
}

void tune(tcp_socket& socket) {
  error_code ignored;
  socket.set_option(tcp::no_delay{true}, ignored);
#ifdef TCP_NOTSENT_LOWAT
  using unsent =
      asio::detail::socket_option::integer<IPPROTO_TCP, TCP_NOTSENT_LOWAT>;
  socket.set_option(unsent{unsent_bytes_max}, ignored);
#endif
#ifdef TCP_CONGESTION
  // Within one host nothing is congested, and what paces (bbr) takes its time
  // with every small message.
  auto peer = socket.remote_endpoint(ignored);
  if (!ignored && peer.address().is_loopback())
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_CONGESTION, "reno",
                 4);
#endif
}

socket_copy::socket_copy(tcp_socket& of, std::shared_ptr<tls::channel> seal)
    : fd_(::fcntl(of.native_handle(), F_DUPFD_CLOEXEC, 0)),
      seal_(std::move(seal)) {
}

socket_copy::~socket_copy() {
  if (fd_ >= 0)
    ::close(fd_);
}

bool socket_copy::is_behind() const {
  return seal_ && seal_->is_behind();
}

bool socket_copy::write(std::vector<std::string_view>& slices) {
  if (seal_) {
    seal_->seal(slices);
    slices.clear();
    return seal_->write_to(fd_);
  }
  std::array<iovec, 32> parts;
  auto count = std::min(parts.size(), slices.size());
  for (std::size_t i = 0; i < count; ++i)
    parts[i] = {const_cast<char*>(slices[i].data()), slices[i].size()};
  msghdr what{};
  what.msg_iov = parts.data();
  what.msg_iovlen = count;
  auto n = ::sendmsg(fd_, &what, MSG_DONTWAIT | MSG_NOSIGNAL);
  auto written = static_cast<std::size_t>(std::max<ssize_t>(n, 0));
  while (!slices.empty() && written >= slices.front().size()) {
    written -= slices.front().size();
    slices.erase(slices.begin());
  }
  if (!slices.empty())
    slices.front().remove_prefix(written);
  return slices.empty();
}

bool socket_copy::is_acknowledged(std::chrono::milliseconds silence) const {
  tcp_info info{}; // tcp(7)
  socklen_t size = sizeof(info);
  if (fd_ < 0 || ::getsockopt(fd_, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return false;
  return info.tcpi_state == TCP_ESTABLISHED
         && (silence.count() == 0
                 ? info.tcpi_unacked == 0
                 : std::chrono::milliseconds{info.tcpi_last_ack_recv}
                       < silence);
}

} // namespace troupe::link
