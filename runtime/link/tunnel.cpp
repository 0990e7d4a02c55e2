#include <troupe/runtime/link/tunnel.hpp>

#include <algorithm>

#include <boost/asio/write.hpp>

#include <troupe/runtime/support/own_sockets.hpp>

namespace troupe::link {

using proto::RelayFrame;

tcp_socket tunnel::start() {
  tcp_socket other{socket_.get_executor()};
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0,
                   ends.data())
      != 0)
    return other;
  // Asio needs the protocol only for addresses, which these sockets lack.
  error_code ignored;
  troupe::detail::take_descriptor(socket_, tcp::v4(), ends[0], ignored);
  troupe::detail::take_descriptor(other, tcp::v4(), ends[1], ignored);
  read();
  return other;
}

bool tunnel::send(RelayFrame::Kind kind, std::uint64_t offset,
                  std::string_view bytes) {
  RelayFrame frame;
  frame.set_kind(kind);
  frame.set_offset(offset);
  frame.set_bytes(std::string{bytes});
  return send_(frame);
}

void tunnel::close() {
  if (!is_open())
    return;
  error_code ignored;
  socket_.close(ignored);
  send(RelayFrame::CLOSE, 0);
}

void tunnel::receive(const RelayFrame& frame) {
  heard_ = steady_clock::now();
  if (frame.kind() == RelayFrame::CREDIT && frame.offset() <= sent_) {
    credited_ = std::max(credited_, frame.offset());
    return read();
  }
  if (frame.kind() == RelayFrame::BYTES && frame.offset() == received_
      && waiting_.size() < window_) { // [INV-DETOUR-3]
    received_ += frame.bytes().size();
    waiting_ += frame.bytes();
  } else {
    has_peer_closed_ = true;
  }
  write();
}

void tunnel::read() {
  auto room = std::min<std::size_t>(input_.size(), credited_ + window_ - sent_);
  if (room == 0 || std::exchange(is_reading_, true))
    return;
  socket_.async_read_some(
      asio::buffer(input_, room),
      [this, self = shared_from_this()](error_code error, std::size_t count) {
        is_reading_ = false;
        if (error || !is_open()
            || !send(RelayFrame::BYTES, sent_, {input_.data(), count}))
          return close();
        sent_ += count;
        read();
      });
}

// The link reads everything that came before a CLOSE, such as a goodbye.
void tunnel::write() {
  if (!writing_.empty())
    return;
  if (waiting_.empty())
    return has_peer_closed_ ? close() : void();
  writing_.swap(waiting_);
  asio::async_write(socket_, asio::buffer(writing_),
                    [this, self = shared_from_this(),
                     end = received_](error_code error, std::size_t) {
                      writing_.clear();
                      if (error || !is_open())
                        return close();
                      if (end - reported_ >= window_ / 4
                          && !send(RelayFrame::CREDIT, reported_ = end))
                        return close();
                      write();
                    });
}

} // namespace troupe::link
