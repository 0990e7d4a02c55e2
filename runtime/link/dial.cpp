#include <troupe/runtime/link/dial.hpp>

#include <algorithm>
#include <utility>

#include <netinet/in.h>

#include <boost/asio/post.hpp>

#include <troupe/runtime/support/own_sockets.hpp>

namespace troupe::link {

namespace {

// Where it cannot be, the system chooses: from the loopback network nothing
// else is reached, and the families may differ.
bool bind_source(tcp_socket& socket, const asio::ip::address& source,
                 const tcp::endpoint& to) {
  if (source.is_v4() != to.address().is_v4()
      || source.is_loopback() != to.address().is_loopback())
    return false;
  error_code e;
  open_own(socket, to.protocol(), e);
#ifdef IP_BIND_ADDRESS_NO_PORT
  // The port is chosen when it is known to whom it leads: they do not run out.
  using late_port =
      asio::detail::socket_option::boolean<IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT>;
  if (!e)
    socket.set_option(late_port{true}, e);
#endif
  if (!e)
    socket.bind({source, 0}, e);
  if (!e)
    return true;
  socket.close(e);
  return false;
}

// Where nobody listens on a port that the system gives to who dials, it may
// give it to the very dial that is to reach it, and TCP connects that with
// itself. Closed as usual it would keep the port from its listener for a
// minute.
bool reached_itself(tcp_socket& socket) {
  error_code e;
  auto here = socket.local_endpoint(e);
  if (e || here != socket.remote_endpoint(e) || e)
    return false;
  socket.set_option(asio::socket_base::linger{true, 0}, e);
  socket.close(e);
  return true;
}

} // namespace

dial::dial(network& in)
    : in_(in),
      socket_(in.io.get_executor()),
      timer_(in.io.get_executor()),
      source_(in.source) {
}

void dial::start(const std::string& address, std::chrono::milliseconds timeout,
                 callback done) {
  address_ = address;
  timeout_ = timeout;
  done_ = std::move(done);
  auto where = parse_address(address);
  if (!where) {
    asio::post(timer_.get_executor(), [self = shared_from_this()] {
      self->give_up("\"" + self->address_
                    + "\" is not an address of the form host:port");
    });
    return;
  }
  host_ = where->host;
  error_code no_number;
  auto number = asio::ip::make_address(where->host, no_number);
  if (!no_number)
    return connect({tcp::endpoint{number, where->port}});
  in_.names.find(*where, [self = shared_from_this()](const auto& x) {
    if (x.why)
      return self->give_up("cannot look up " + self->address_ + ": "
                           + x.why.message());
    self->connect(x.found);
  });
}

void dial::start(const std::string& address, tcp_socket tunnel, callback done) {
  address_ = address;
  host_ = parse_address(address).value_or(host_port{"?"}).host;
  socket_ = std::move(tunnel);
  done_ = std::move(done);
  asio::post(timer_.get_executor(), [self = shared_from_this()] {
    if (self->done_)
      self->secure();
  });
}

void dial::connect(std::vector<tcp::endpoint> to) {
  if (found_)
    std::exchange(found_, nullptr)();
  to_ = std::move(to);
  std::ranges::reverse(to_);
  until_ = steady_clock::now() + timeout_;
  connect_next({});
}

void dial::connect_next(error_code last) {
  if (!done_)
    return;
  if (to_.empty()
      && last == asio::error::no_descriptors) // not the peer's fault
    return finish(refusal{refusal_code::timed_out,
                          "no descriptor is left here to dial " + address_
                              + "; raise the limit (ulimit -n)"});
  if (to_.empty())
    return give_up("cannot connect to " + address_ + ": " + last.message());
  // One that never answers leaves time for the others.
  auto tries_left = static_cast<int>(to_.size()) + (source_ ? 1 : 0);
  auto to = to_.back();
  to_.pop_back();
  error_code ignored;
  socket_.close(ignored);
  bool bound = source_ && bind_source(socket_, *source_, to);
  auto tried = [self = shared_from_this(), to, bound,
                number = ++tries_](error_code e) {
    if (number == self->tries_)
      self->on_tried(to, bound, e);
  };
  timer_.expires_after((until_ - steady_clock::now()) / tries_left);
  timer_.async_wait([tried](error_code e) {
    if (!e)
      tried(asio::error::timed_out);
  });
  error_code no_socket;
  if (!bound)
    open_own(socket_, to.protocol(), no_socket);
  if (no_socket)
    asio::post(timer_.get_executor(), [tried, no_socket] { tried(no_socket); });
  else
    socket_.async_connect(to, tried);
}

void dial::on_tried(const tcp::endpoint& to, bool bound, error_code e) {
  if (!e && reached_itself(socket_))
    e = asio::error::connection_refused;
  if (e && bound) { // perhaps it is reached from another address only
    source_.reset();
    to_.push_back(to);
  }
  if (e)
    return connect_next(e);
  tune(socket_);
  secure();
}

void dial::secure() {
  if (!in_.safety.dials_tls())
    return finish(line{std::move(socket_), nullptr});
  ++tries_; // the connection is not tried any more
  timer_.cancel();
  if (reached_)
    reached_(socket_);
  handshake_ = std::make_shared<tls_handshake>(in_, std::move(socket_),
                                               address_, host_, found_by_);
  handshake_->start(in_.handshake_timeout,
                    [self = shared_from_this()](tls_handshake::result x) {
                      self->handshake_.reset();
                      if (auto* reached = std::get_if<line>(&x))
                        return self->finish(std::move(*reached));
                      self->finish(std::move(std::get<refusal>(x)));
                    });
}

void dial::cancel() {
  done_ = nullptr;
  found_ = nullptr;
  timer_.cancel();
  if (handshake_)
    handshake_->cancel();
  error_code ignored;
  socket_.close(ignored);
}

void dial::give_up(std::string why) {
  finish(refusal{refusal_code::unreachable, std::move(why)});
}

void dial::finish(result x) {
  if (!done_)
    return;
  auto done = std::exchange(done_, nullptr);
  cancel();
  done(std::move(x));
}

} // namespace troupe::link
