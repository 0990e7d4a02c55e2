#include <troupe/runtime/socket/stream.hpp>

#include <troupe/runtime/socket/lazy_timer.hpp>
#include <troupe/runtime/tls/channel.hpp>
#include <troupe/runtime/tls/trust.hpp>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/error.hpp>

#include <sys/socket.h>

#include <cstring>
#include <ctime>

namespace troupe::http {

namespace net = boost::asio;
using boost::system::error_code;

namespace {

constexpr char first_of_tls = 0x16; // a handshake record, RFC 8446
constexpr std::size_t first_bytes = 4 * 1024;

// So much is sealed at a time: a large answer goes as its reader takes it.
constexpr std::size_t sealed_at_once = 64 * 1024;

} // namespace

struct stream::impl {
  /// Reading or writing.
  struct direction {
    clock::time_point deadline = clock::time_point::max();
    bool is_pending = false;
  };

  impl(socket_type socket, protection x)
      : tcp(std::move(socket)), how(std::move(x)), known(!how.context) {}

  ~impl() { timer.stop(); }

  /// From and to the socket, for all that is above: compiled once.
  template <class Next>
  void read(net::mutable_buffer to, Next next) {
    tcp.async_read_some(to, timed(reading, io_handler(std::move(next))));
  }
  template <class Next>
  void write(const parts& from, Next next) {
    tcp.async_write_some(from, timed(writing, io_handler(std::move(next))));
  }

  struct timed_handler {
    impl& self;
    direction& way;
    io_handler next;

    void operator()(error_code ec, std::size_t n) {
      way.is_pending = false;
      next(self.has_timed_out ? make_error_code(boost::beast::error::timeout)
                              : ec,
           n);
    }
  };
  timed_handler timed(direction& way, io_handler next) {
    way.is_pending = true;
    watch_deadlines();
    return {*this, way, std::move(next)};
  }

  clock::time_point next_deadline() const {
    auto of = [](const direction& way) {
      return way.is_pending ? way.deadline : clock::time_point::max();
    };
    return std::min(of(reading), of(writing));
  }
  void watch_deadlines() {
    timer.set(next_deadline(), [this] {
      if (clock::now() < next_deadline())
        return watch_deadlines();
      has_timed_out = true;
      error_code ignored;
      tcp.close(ignored);
    });
  }

  void greet(io_handler done) {
    if (known)
      return done({}, 0);
    early.resize(first_bytes);
    read({early.data(), early.size()},
         [this, done = std::move(done)](error_code ec, std::size_t n) mutable {
           early.resize(n);
           if (ec)
             return done(ec, 0);
           heard = true;
           if (early[0] == first_of_tls)
             return accept(std::move(done));
           known = true;
           done(how.takes_plain ? error_code{} : make_error_code(not_encrypted),
                0);
         });
  }

  void accept(io_handler done) {
    begin(tls::session_ptr{SSL_new(how.context.get())});
    SSL_set_accept_state(session);
    auto room = seal->room(); // for more than that
    std::memcpy(room.data(), early.data(), early.size());
    seal->arrived(early.size());
    early = {};
    shake_hands(std::move(done));
  }

  void begin(tls::session_ptr x) {
    session = x.get();
    seal = std::make_unique<tls::channel>(std::move(x));
  }

  void shake_hands(io_handler done) {
    auto status = seal->shake_hands(true);
    if (status == tls::channel::status::failed) {
      failed = true;
      seal->write_to(tcp.native_handle()); // the alert
      return done(make_error_code(not_trusted), 0);
    }
    out = seal->take();
    write_out(0, [this, status, done = std::move(done)](error_code ec) mutable {
      if (!ec && status == tls::channel::status::more)
        return read_sealed(
            [this, done = std::move(done)](error_code ec) mutable {
              if (ec)
                return done(ec, 0);
              shake_hands(std::move(done));
            });
      known = !ec;
      done(ec, 0);
    });
  }

  /// `next` gets an error_code. With nothing to write it runs at once.
  template <class Next>
  void write_out(std::size_t from, Next next) {
    if (from == out.size())
      return next(error_code{});
    writes = true;
    parts rest;
    rest.all[rest.count++] = {out.data() + from, out.size() - from};
    write(rest, [this, from, next = std::move(next)](error_code ec,
                                                     std::size_t n) mutable {
      writes = false;
      if (ec)
        return next(ec);
      write_out(from + n, std::move(next));
    });
  }

  /// More from the socket, for `seal`.
  template <class Next>
  void read_sealed(Next next) {
    auto room = seal->room();
    read({room.data(), room.size()},
         [this, next = std::move(next)](error_code ec, std::size_t n) mutable {
           if (!ec)
             seal->arrived(n);
           next(ec);
         });
  }

  void open(net::mutable_buffer to, io_handler done, bool at_once) {
    std::size_t n = 0;
    auto status = seal->open({static_cast<char*>(to.data()), to.size()}, n);
    if (status == tls::channel::status::more)
      return read_sealed(
          [this, to, done = std::move(done)](error_code ec) mutable {
            if (ec)
              return done(ec, 0);
            open(to, std::move(done), false);
          });
    error_code ec;
    if (status == tls::channel::status::failed) {
      failed = !seal->trouble().empty(); // else it was the end
      ec = failed ? make_error_code(not_trusted) : error_code{net::error::eof};
      if (!writes)
        seal->write_to(tcp.native_handle());
    }
    finish(std::move(done), ec, n, at_once);
  }

  /// Never before the function that began it has returned.
  void finish(io_handler done, error_code ec, std::size_t n, bool at_once) {
    if (!at_once)
      return done(ec, n);
    net::post(tcp.get_executor(),
              [done = std::move(done), ec, n]() mutable { done(ec, n); });
  }

  socket_type tcp;
  lazy_timer timer{tcp.get_executor()};
  direction reading;
  direction writing;
  bool has_timed_out = false;
  const protection how;
  std::shared_ptr<SSL_CTX> believed_by = how.context; // the client, last
  std::string early; // what a plain client said first
  std::unique_ptr<tls::channel> seal;
  SSL* session = nullptr; // of `seal`
  std::string out;        // sealed, under way
  bool writes = false;    // it is
  bool known;             // how the other side speaks
  bool heard = false;
  bool failed = false; // TLS: nothing that comes can be read any more
};

stream::stream(socket_type socket, protection how)
    : impl_(std::make_unique<impl>(std::move(socket), std::move(how))) {
}

stream::~stream() = default;

stream::executor_type stream::get_executor() {
  return impl_->tcp.get_executor();
}

stream::socket_type& stream::socket() {
  return impl_->tcp;
}

void stream::expires_after(std::chrono::nanoseconds x) {
  expires_at(clock::now() + x);
}

void stream::expires_at(clock::time_point x) {
  for (auto* way : {&impl_->reading, &impl_->writing})
    if (!way->is_pending)
      way->deadline = x;
}

void stream::expires_never() {
  expires_at(clock::time_point::max());
}

void stream::cancel() {
  error_code ignored;
  impl_->tcp.cancel(ignored);
}

void stream::close() {
  error_code ignored;
  impl_->tcp.close(ignored);
  impl_->timer.cancel();
}

void stream::greet(io_handler done) {
  impl_->greet(std::move(done));
}

void stream::connect(const net::ip::tcp::resolver::results_type& to,
                     io_handler done) {
  net::async_connect(impl_->tcp, to,
                     [done = impl_->timed(impl_->writing, std::move(done))](
                         error_code ec, const net::ip::tcp::endpoint&) mutable {
                       done(ec, 0);
                     });
}

void stream::shake_hands(tls::session_ptr session, io_handler done) {
  impl_->begin(std::move(session));
  SSL_set_connect_state(impl_->session);
  impl_->shake_hands(std::move(done));
}

bool stream::has_heard() const {
  return impl_->heard;
}

tls::certificate_ptr stream::certificate() const {
  return tls::certificate_ptr{
      impl_->session ? SSL_get1_peer_certificate(impl_->session) : nullptr};
}

bool stream::is_sealed() const {
  return impl_->seal != nullptr;
}

bool stream::is_still_believed(const protection& now) {
  auto& x = *impl_;
  if (now.context != x.believed_by
      && !(now.context && tls::is_signed_for(*now.context, *x.session)))
    return false;
  x.believed_by = now.context; // it is not verified again for each request
  auto* shown = SSL_get0_peer_certificate(x.session);
  return ASN1_TIME_cmp_time_t(X509_get0_notAfter(shown), std::time(nullptr))
         > 0;
}

std::string stream::trouble() const {
  return impl_->seal ? impl_->seal->trouble() : std::string();
}

void stream::read(net::mutable_buffer to, io_handler done) {
  auto& x = *impl_;
  if (x.seal && !x.failed)
    return x.open(to, std::move(done), true);
  if (x.early.empty())
    return x.read(to, std::move(done));
  auto n = net::buffer_copy(to, net::buffer(x.early));
  x.early.erase(0, n);
  if (x.early.empty())
    x.early.shrink_to_fit();
  x.finish(std::move(done), {}, n, true);
}

void stream::write(const parts& from, io_handler done) {
  auto& x = *impl_;
  if (!x.seal)
    return x.write(from, std::move(done));
  std::array<std::string_view, parts::count_max> some;
  std::size_t count = 0, bytes = 0;
  for (auto& part : from) {
    auto n = std::min(part.size(), sealed_at_once - bytes);
    some[count++] = {static_cast<const char*>(part.data()), n};
    bytes += n;
  }
  x.seal->seal({some.data(), count});
  x.out = x.seal->take();
  if (x.out.empty()) // there was nothing, or the session has failed
    return x.finish(std::move(done),
                    bytes == 0 ? error_code{} : make_error_code(not_trusted), 0,
                    true);
  x.write_out(0, [done = std::move(done), bytes](error_code ec) mutable {
    done(ec, ec ? 0 : bytes);
  });
}

std::size_t stream::write_at_once(std::string_view text) {
  auto sent = impl_->seal ? 0
                          : ::send(socket().native_handle(), text.data(),
                                   text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
}

void stream::say(std::string_view text) {
  auto& x = *impl_;
  if (!x.known || x.writes)
    return;
  if (x.seal) {
    x.seal->seal({&text, 1});
    x.seal->write_to(socket().native_handle());
    return;
  }
  error_code ignored;
  socket().non_blocking(true, ignored);
  socket().write_some(net::buffer(text.data(), text.size()), ignored);
}

stream::error_code stream::shut_down() {
  auto& x = *impl_;
  if (!x.known && !x.failed)
    return {};
  if (x.seal && !x.failed && !x.writes) {
    x.seal->end();
    x.seal->write_to(socket().native_handle());
  }
  error_code ec;
  socket().shutdown(socket_type::shutdown_send, ec);
  return ec;
}

} // namespace troupe::http
