#include <troupe/runtime/ctl/client/wire.hpp>

namespace troupe::ctl {

using boost::asio::ip::tcp;

wire::error_code wire::dial(const address& to, clock::time_point until) {
  error_code ec;
  auto found = tcp::resolver(context_).resolve(to.host, to.port, ec);
  stream_.emplace(tcp::socket(context_));
  stream_->expires_at(until);
  if (!ec)
    ec = run(
        [&](auto done) { stream_->connect(found, http::io_handler(done)); });
  return ec;
}

wire::error_code wire::shake_hands(tls::session_ptr session) {
  return run([&](auto done) {
    stream_->shake_hands(std::move(session), http::io_handler(done));
  });
}

} // namespace troupe::ctl
