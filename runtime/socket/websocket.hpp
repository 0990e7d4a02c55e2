#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>

#include <troupe/runtime/socket/stream.hpp>

namespace troupe::http {

/// Either end of a WebSocket with binary messages. It hides Beast's, so that
/// its templates are compiled once. One read and one write may be open at a
/// time, and the object must outlive them.
///
/// Threads: that of the stream's executor.
class websocket {
public:
  using request = boost::beast::http::request<boost::beast::http::string_body>;
  using response =
      boost::beast::http::response<boost::beast::http::string_body>;

  /// The codes of RFC 6455.
  enum class close_code { going_away = 1001, policy = 1008, too_big = 1009 };

  websocket(stream& below, std::string_view subprotocol);
  ~websocket();

  void accept(const request& upgrade, io_handler done);
  /// An empty token is not sent. `answer` is filled even after a refusal.
  void connect(const std::string& host, std::string_view path,
               const std::string& token, response& answer, io_handler done);

  /// Appends up to `bytes_max` bytes of the current message.
  void read_some(boost::beast::flat_buffer& to, std::size_t bytes_max,
                 io_handler done);
  bool is_message_done() const;
  bool is_binary() const;
  void write(std::string_view message, io_handler done);
  /// Counts as a write. An open read ends with an error.
  void close(close_code code, io_handler done);

private:
  struct impl;

  std::string subprotocol_;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::http
