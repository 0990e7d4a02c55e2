#include <troupe/runtime/socket/websocket.hpp>

#include <utility>

#include <boost/asio/post.hpp>
#include <boost/beast/core/bind_handler.hpp>
#include <boost/beast/websocket/stream.hpp>

namespace troupe::http {

namespace beast = boost::beast;

// Beast finds these two by their argument.

void beast_close_socket(stream& below) {
  below.close();
}

template <class Handler>
void async_teardown(beast::role_type, stream& below, Handler&& handler) {
  below.shut_down();
  boost::asio::post(below.get_executor(),
                    beast::bind_front_handler(std::forward<Handler>(handler),
                                              beast::error_code{}));
}

namespace {

struct without_size {
  io_handler done;

  void operator()(beast::error_code ec) { done(ec, 0); }
};

} // namespace

struct websocket::impl : beast::websocket::stream<http::stream&, false> {
  using beast::websocket::stream<http::stream&, false>::stream;
};

websocket::websocket(stream& below, std::string_view subprotocol)
    : subprotocol_(subprotocol), impl_(std::make_unique<impl>(below)) {
  impl_->binary(true);
  impl_->auto_fragment(false);
  impl_->read_message_max(0); // the owner can explain its own limit
}

websocket::~websocket() = default;

void websocket::accept(const request& upgrade, io_handler done) {
  impl_->set_option(beast::websocket::stream_base::decorator(
      [name = subprotocol_](beast::websocket::response_type& answer) {
        answer.set(beast::http::field::server, "troupe");
        answer.set(beast::http::field::sec_websocket_protocol, name);
      }));
  impl_->async_accept(upgrade, without_size{std::move(done)});
}

void websocket::connect(const std::string& host, std::string_view path,
                        const std::string& token, response& answer,
                        io_handler done) {
  impl_->write_buffer_bytes(64 * 1024); // for masking
  impl_->set_option(beast::websocket::stream_base::decorator(
      [name = subprotocol_, token](beast::websocket::request_type& upgrade) {
        upgrade.set(beast::http::field::user_agent, "troupe-client");
        upgrade.set(beast::http::field::sec_websocket_protocol, name);
        if (!token.empty())
          upgrade.set(beast::http::field::authorization, "Bearer " + token);
      }));
  impl_->async_handshake(answer, host, {path.data(), path.size()},
                         without_size{std::move(done)});
}

void websocket::read_some(beast::flat_buffer& to, std::size_t bytes_max,
                          io_handler done) {
  impl_->async_read_some(to, bytes_max, std::move(done));
}

bool websocket::is_message_done() const {
  return impl_->is_message_done();
}

bool websocket::is_binary() const {
  return impl_->got_binary();
}

void websocket::write(std::string_view message, io_handler done) {
  impl_->async_write(boost::asio::const_buffer{message.data(), message.size()},
                     std::move(done));
}

void websocket::close(close_code code, io_handler done) {
  impl_->async_close(static_cast<beast::websocket::close_code>(code),
                     without_size{std::move(done)});
}

} // namespace troupe::http
