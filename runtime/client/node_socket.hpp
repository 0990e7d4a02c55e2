#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <troupe/cluster/map/error.hpp>
#include <troupe/runtime/client/credentials.hpp>
#include <troupe/runtime/socket/address.hpp>
#include <troupe/runtime/socket/websocket.hpp>

namespace troupe::clients {

/// One WebSocket connection to a node. Its owner watches the time.
///
/// Out:     frames, then one failure; neither inside a member function, nor
///          after `close`.
/// Threads: that of the I/O context.
class node_socket : public std::enable_shared_from_this<node_socket> {
public:
  struct handlers {
    std::function<void(std::string_view frame)> received;
    std::function<void(const failure& why)> closed;
    std::function<void()> heard; // a part of a frame
  };

  node_socket(boost::asio::io_context& context, handlers on);

  void open(const std::string& address, const credentials& own);
  /// Only after the first frame has been received.
  void send(std::string frame);
  void close();

private:
  using error_code = boost::system::error_code;

  /// Continues with `next` unless the operation has failed.
  http::io_handler then(void (node_socket::*next)());
  void begin_tls();
  void upgrade();
  void read();
  void on_read();
  void write();
  void on_written();
  failure explain(error_code ec) const;
  void fail(const failure& why);

  handlers on_;
  boost::asio::ip::tcp::resolver resolver_;
  http::stream stream_;
  http::websocket socket_;
  http::address address_;
  std::string token_;
  tls::session_ptr session_; // until the handshake
  http::websocket::response answer_;
  boost::beast::flat_buffer input_;
  std::deque<std::string> output_; // the first is being written
  std::size_t output_bytes_ = 0;
  bool is_open_ = false;
  bool is_closed_ = false;
};

} // namespace troupe::clients
