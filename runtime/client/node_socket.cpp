#include <troupe/runtime/client/node_socket.hpp>

#include <stdexcept>
#include <utility>

#include <boost/asio/post.hpp>
#include <nlohmann/json.hpp>

#include <troupe/cluster/protocol/protocol.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::clients {

namespace net = boost::asio;

// Beyond this, the same calls have been resent to a node that does not read.
static constexpr std::size_t output_bytes_max = 128u << 20;

node_socket::node_socket(net::io_context& context, handlers on)
    : on_(std::move(on)),
      resolver_(context),
      stream_(net::ip::tcp::socket{context}),
      socket_(stream_, protocol::subprotocol) {
}

http::io_handler node_socket::then(void (node_socket::*next)()) {
  return http::io_handler{
      [self = shared_from_this(), next](error_code ec, std::size_t) {
        if (ec)
          self->fail(self->explain(ec));
        else if (!self->is_closed_)
          (*self.*next)();
      }};
}

void node_socket::open(const std::string& address, const credentials& own) try {
  auto parsed = http::read_address(address);
  if (!parsed)
    throw std::invalid_argument{parsed.error()};
  address_ = *parsed;
  token_ = own.token();
  session_ = own.session_for(address_.host);
  resolver_.async_resolve(
      address_.host, address_.port,
      [self = shared_from_this()](error_code ec, const auto& found) {
        if (ec)
          self->fail(self->explain(ec));
        else if (!self->is_closed_)
          self->stream_.connect(found, self->then(&node_socket::begin_tls));
      });
} catch (const std::invalid_argument& error) { // a file is being replaced
  net::post(stream_.get_executor(),
            [self = shared_from_this(), text = std::string{error.what()}] {
              self->fail({errc::no_owner, text, {}});
            });
}

void node_socket::begin_tls() {
  error_code ignored;
  stream_.socket().set_option(net::ip::tcp::no_delay{true}, ignored);
  if (session_)
    stream_.shake_hands(std::move(session_), then(&node_socket::upgrade));
  else
    upgrade();
}

void node_socket::upgrade() {
  socket_.connect(to_string(address_), protocol::path, token_, answer_,
                  then(&node_socket::read));
}

void node_socket::read() {
  is_open_ = true;
  socket_.read_some(input_, 1u << 20, then(&node_socket::on_read));
}

void node_socket::on_read() {
  if (input_.size() > protocol::node_frame_bytes_max)
    return fail({errc::no_owner, "its frame is too large", {}});
  if (socket_.is_message_done()) {
    on_.received(
        {static_cast<const char*>(input_.data().data()), input_.size()});
    input_.clear();
    if (input_.capacity() > 1u << 20)
      input_.shrink_to_fit();
  } else {
    on_.heard();
  }
  if (!is_closed_)
    read();
}

void node_socket::send(std::string frame) {
  output_bytes_ += frame.size();
  output_.push_back(std::move(frame));
  if (output_.size() == 1)
    write();
  if (output_bytes_ > output_bytes_max)
    stream_.close(); // the open read reports it
}

void node_socket::write() {
  socket_.write(output_.front(), then(&node_socket::on_written));
}

void node_socket::on_written() {
  output_bytes_ -= output_.front().size();
  output_.pop_front();
  if (!output_.empty())
    write();
}

failure node_socket::explain(error_code ec) const {
  if (auto trouble = stream_.trouble(); !trouble.empty() && !is_open_)
    return {errc::unauthenticated, "it " + trouble, {}};
  auto status = answer_.result_int();
  if (is_open_ || status < 300)
    return {errc::no_owner, ec.message(), {}};
  auto text = "status " + std::to_string(status);
  auto body = nlohmann::json::parse(answer_.body(), nullptr, false);
  for (auto* field : {"detail", "hint"})
    if (body.contains(field) && body[field].is_string())
      text += ": " + for_people(body[field].get<std::string>());
  return {status == 401   ? errc::unauthenticated
          : status == 403 ? errc::forbidden
                          : errc::no_owner,
          text,
          {}};
}

void node_socket::fail(const failure& why) {
  if (is_closed_)
    return;
  close();
  on_.closed(why);
}

void node_socket::close() {
  is_closed_ = true;
  resolver_.cancel();
  stream_.close();
}

} // namespace troupe::clients
