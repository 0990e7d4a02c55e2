#include <troupe/runtime/http/server/connection.hpp>

#include <troupe/runtime/http/server/client_connection.hpp>
#include <troupe/runtime/http/server/event_writer.hpp>
#include <troupe/runtime/http/server/header_checks.hpp>
#include <troupe/runtime/http/server/item_writer.hpp>
#include <troupe/runtime/http/server/response_head.hpp>
#include <troupe/runtime/http/server/sender.hpp>
#include <troupe/runtime/http/server/state_writer.hpp>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>

#include <poll.h>

#include <algorithm>
#include <stdexcept>

namespace troupe::http {

namespace net = boost::asio;
namespace beast = boost::beast;
namespace beast_http = boost::beast::http;

namespace {

constexpr std::size_t read_bytes = 16 * 1024;
constexpr std::chrono::milliseconds look_pause{250}; // at a client that waits

bool has_hung_up(int socket) {
  pollfd what{socket, POLLRDHUP, 0};
  return ::poll(&what, 1, 0) > 0;
}

api_error stopping_error() {
  return {api_errc::stopping,
          "the node is stopping and did not process the request"};
}

api_error plain_error() {
  return {api_errc::malformed,
          "this port requires TLS, but the request was not encrypted",
          "write https:// in front of the address"};
}

/// Clients know 408 as the end of an idle connection, and ask again.
api_answer idle_answer() {
  auto out = to_answer({api_errc::deadline, "timed out waiting for a request",
                        "send it on another connection"});
  out.status = 408;
  return out;
}

/// It needs no place once it has been answered.
bool begins_long_response(const api_request& request) {
  auto path =
      std::string_view{request.target}.substr(0, request.target.find('?'));
  return request.is_client
         || (request.method == "GET"
             && (path.ends_with("/watch") || path.ends_with("/subscribe")));
}

std::string hint_for(boost::system::error_code ec) {
  if (ec == beast_http::error::bad_version) // or what stands where it should
    return "end the first line with HTTP/1.1 and CR LF, and write a space in "
           "the target as %20";
  return "speak HTTP/1.1 to this port";
}

} // namespace

connection::connection(std::shared_ptr<server_core> core,
                       net::ip::tcp::socket socket,
                       std::shared_ptr<void> thread_use)
    : core_(std::move(core)),
      thread_use_(std::move(thread_use)),
      stream_(std::move(socket), core_->protection()),
      late_(stream_.get_executor()),
      buffer_(core_->settings().header_bytes_max + 4 * read_bytes) {
}

connection::~connection() {
  late_.stop();
  release_body();
  if (number_)
    core_->leave(number_, promoted_);
}

bool connection::start() {
  std::tie(number_, place_) = core_->enter(weak_from_this());
  last_ = place_ != place::regular;
  if (last_)
    core_->backend().out_of_connections();
  if (!number_)
    return false;
  error_code ignored;
  stream_.socket().set_option(net::ip::tcp::no_delay(true), ignored);
  stream_.socket().set_option(net::socket_base::keep_alive(true), ignored);
  net::post(stream_.get_executor(),
            [self = shared_from_this()] { self->greet(); });
  return true;
}

void connection::turn_away(const api_answer& answer) {
  stream_.say(response_head(answer, 11, false) + answer.body);
  stream_.shut_down();
}

void connection::finish() {
  net::post(stream_.get_executor(), [self = shared_from_this()] {
    self->stopping_ = true;
    if (self->state_ == state::idle)
      self->say_goodbye_after(self->core_->settings().idle_grace);
    else if (auto response = self->long_response_)
      response->finish();
  });
}

void connection::give_up() {
  net::post(stream_.get_executor(), [self = shared_from_this()] {
    self->stopping_ = true;
    if (self->state_ == state::idle) {
      self->say_goodbye();
    } else if (self->state_ == state::reading) {
      self->refused_ = true;
      self->stream_.cancel();
    } else if (self->state_ == state::waiting) {
      self->on_reply(self->request_,
                     to_answer({api_errc::outcome_unknown,
                                "the node stopped before it had an answer"}));
    }
  });
}

void connection::abort() {
  net::post(stream_.get_executor(), [self = shared_from_this()] {
    self->stopping_ = true;
    self->late_.cancel();
    self->stream_.close();
  });
}

std::optional<std::chrono::steady_clock::time_point>
connection::idle_since() const {
  auto since = idle_since_.load();
  if (since == std::chrono::steady_clock::time_point{})
    return std::nullopt;
  return since;
}

void connection::make_room() {
  net::post(stream_.get_executor(), [self = shared_from_this()] {
    if (self->state_ != state::idle)
      return;
    self->core_->count_closed("no_descriptors");
    self->say_goodbye();
  });
}

// -- reading ------------------------------------------------------------------

void connection::greet() {
  idle_since_ = std::chrono::steady_clock::now();
  stream_.expires_after(core_->settings().header_timeout);
  stream_.greet(io_handler([self = shared_from_this()](error_code ec, auto) {
    self->on_greeted(ec);
  }));
}

void connection::on_greeted(error_code ec) {
  if (ec == beast::error::timeout) {
    if (stream_.has_heard())
      core_->count_closed("slow_writer");
  } else if (ec == stream::not_trusted) {
    core_->count_closed("tls");
    linger(); // or the client would not hear why
  } else if (ec == stream::not_encrypted) {
    turn_away(to_answer(plain_error()));
    linger();
  } else if (!ec && state_ == state::closing) {
    say_goodbye(); // TLS could not be shut down before
    read_away();
  } else if (!ec) {
    from_ = sender_of(stream_);
    read_first();
  }
}

/// Between requests a client may be idle; once it began one, it must go on.
void connection::read_first() {
  state_ = state::idle;
  idle_since_ = std::chrono::steady_clock::now();
  auto& settings = core_->settings();
  if (request_)
    stream_.expires_never(); // it ends by a goodbye
  else
    stream_.expires_after(settings.header_timeout);
  if (stopping_ || request_)
    say_goodbye_after(stopping_ ? settings.idle_grace : settings.idle_timeout);
  skip_line_ends();
}

/// Some clients end a body with a line end that its length does not count.
void connection::skip_line_ends() {
  auto next = [&] { return *static_cast<const char*>(buffer_.data().data()); };
  while (buffer_.size() > 0 && (next() == '\r' || next() == '\n'))
    buffer_.consume(1);
  if (buffer_.size() > 0)
    return read_header();
  stream_.async_read_some(
      buffer_.prepare(read_bytes),
      [self = shared_from_this()](error_code ec, std::size_t n) {
        self->buffer_.commit(n);
        if (ec)
          self->on_read_error(ec);
        else if (self->state_ == state::closing)
          self->read_away();
        else
          self->skip_line_ends();
      });
}

void connection::read_header() {
  state_ = state::reading;
  idle_since_ = std::chrono::steady_clock::time_point{};
  refused_ = stopping_ && !core_->is_draining;
  ++request_;
  route_ = {};
  asked_ = std::chrono::steady_clock::now();
  parser_.emplace();
  parser_->header_limit(
      static_cast<std::uint32_t>(core_->settings().header_bytes_max));
  parser_->body_limit(core_->settings().body_bytes_max);
  stream_.expires_after(core_->settings().header_timeout);
  parse_header();
}

/// Not by `async_read_header`: nobody could catch what Beast throws there.
void connection::parse_header() {
  error_code ec;
  try {
    buffer_.consume(parser_->put(buffer_.data(), ec));
  } catch (const std::length_error&) {
    return refuse_and_close(
        {api_errc::header_too_large, "a header is 64 KiB long, or longer"});
  }
  if (ec ? ec != beast_http::error::need_more : parser_->is_header_done())
    return on_header(ec);
  auto room = std::min(read_bytes, buffer_.max_size() - buffer_.size());
  if (room == 0)
    return on_header(beast_http::error::buffer_overflow);
  stream_.async_read_some(
      buffer_.prepare(room),
      [self = shared_from_this()](error_code ec, std::size_t n) {
        self->buffer_.commit(n);
        if (ec)
          self->on_read_error(ec);
        else
          self->parse_header();
      });
}

/// What was good for the handshake may have been taken back since, or ended.
std::optional<api_error> connection::check_protection() {
  auto now = core_->protection();
  if (!stream_.is_sealed() && !now.takes_plain)
    return plain_error();
  if (!from_.shown.certificate.empty() && !stream_.is_still_believed(now)) {
    from_.shown.certificate.clear();
    last_ = true; // the next handshake says why
  }
  return std::nullopt;
}

/// Nobody may send a large body who may not do anything with it.
std::optional<api_error> connection::check_caller() {
  auto refused = core_->api().refusal(with_head(from_, parser_->get()));
  if (!refused)
    return std::nullopt;
  route_ = refused->route;
  return std::move(refused->why);
}

/// All of it has arrived with the header.
bool connection::has_small_body() const {
  auto bytes = parser_->content_length_remaining();
  return bytes && *bytes <= std::min(buffer_.size(), read_bytes);
}

/// What can be refused before the body is there.
std::optional<api_error> connection::check_header() {
  if (auto error = check_protection())
    return error;
  auto& head = parser_->get();
  if (auto error = check_host(head))
    return error;
  if (auto error = check_origin(head))
    return error;
  if (place_ == place::surplus
      && !(parser_->is_done()
           && begins_long_response(with_head(from_, head)))) {
    core_->count_closed("too_many");
    return api_error{api_errc::too_many_connections,
                     "this node has no connection left"};
  }
  if (parser_->is_done())
    return std::nullopt;
  if (auto error = has_small_body() ? std::nullopt : check_caller())
    return error;
  auto coding = head[beast_http::field::content_encoding];
  if (!coding.empty() && !beast::iequals(coding, "identity"))
    return api_error{api_errc::malformed,
                     "the body is compressed: " + std::string(coding),
                     "send it as it is, without Content-Encoding"};
  // One in chunks, which does not say how much comes, takes as it grows.
  return reserve_body(parser_->content_length_remaining().value_or(0));
}

std::optional<api_error> connection::reserve_body(std::size_t bytes) {
  if (bytes <= reserved_)
    return std::nullopt;
  if (!core_->reserve(bytes - reserved_))
    return api_error{api_errc::overloaded,
                     "the node is busy with other large requests"};
  reserved_ = bytes;
  return std::nullopt;
}

void connection::on_header(error_code ec) {
  if (ec)
    return on_read_error(ec);
  if (refused_)
    return refuse_and_close(stopping_error());
  if (auto error = check_header())
    return refuse_and_close(std::move(*error));
  auto& head = parser_->get();
  if (head.version() < 11 // which knows no such thing
      || !beast::iequals(head[beast_http::field::expect], "100-continue"))
    return read_body();
  static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
  stream_.expires_after(core_->settings().write_timeout);
  net::async_write(stream_, net::buffer(go_on),
                   [self = shared_from_this()](error_code ec, std::size_t) {
                     if (ec)
                       self->on_read_error(ec);
                     else
                       self->read_body();
                   });
}

void connection::read_body() {
  stream_.expires_after(core_->settings().body_timeout);
  read_more();
}

void connection::read_more() {
  if (refused_)
    return refuse_and_close(stopping_error());
  if (!parser_->is_done() && has_small_body()) {
    error_code ec;
    buffer_.consume(parser_->put(buffer_.data(), ec));
    if (ec)
      return on_read_error(ec);
  }
  if (parser_->is_done())
    return answer();
  beast_http::async_read_some(
      stream_, buffer_, *parser_,
      [self = shared_from_this()](error_code ec, std::size_t) {
        if (ec)
          return self->on_read_error(ec);
        if (auto error = self->reserve_body(self->parser_->get().body().size()))
          return self->refuse_and_close(std::move(*error));
        self->read_more();
      });
}

void connection::on_read_error(error_code ec) {
  auto& settings = core_->settings();
  if (ec == beast::error::timeout) {
    // The stream is closed by now: nothing can be said any more.
    if (state_ == state::reading)
      core_->count_closed("slow_writer");
  } else if (ec == net::error::operation_aborted && refused_) {
    refuse_and_close(stopping_error());
  } else if (ec == beast_http::error::body_limit) {
    refuse_and_close(
        {api_errc::body_too_large, "the body is over "
                                       + std::to_string(settings.body_bytes_max)
                                       + " bytes"});
  } else if (ec == beast_http::error::header_limit
             || ec == beast_http::error::buffer_overflow) {
    refuse_and_close({api_errc::header_too_large,
                      "the request line and headers are over "
                          + std::to_string(settings.header_bytes_max)
                          + " bytes"});
  } else if (ec.category()
                 == beast_http::make_error_code(beast_http::error::bad_version)
                        .category()
             && ec != beast_http::error::end_of_stream
             && ec != beast_http::error::partial_message) {
    core_->count_closed("malformed");
    refuse_and_close({api_errc::malformed, "this is not HTTP: " + ec.message(),
                      hint_for(ec)});
  }
}

// -- answering ----------------------------------------------------------------

void connection::answer() {
  state_ = state::waiting;
  auto& message = parser_->get();
  auto request = with_head(from_, parser_->get());
  request.body = std::move(message.body());
  request.is_spare = place_ != place::regular;
  auto verdict = core_->api().handle(std::move(request), answerer());
  route_ = verdict.route;
  wait_until(std::chrono::steady_clock::now() + verdict.timeout
             + core_->settings().answer_grace);
}

/// What holds the connection until the reply is the timer.
void connection::wait_until(std::chrono::steady_clock::time_point end) {
  late_.set(std::min(end, std::chrono::steady_clock::now() + look_pause),
            [self = shared_from_this(), n = request_, end] {
              if (self->state_ == state::waiting && self->request_ == n)
                self->look_at_wait(end);
            });
}

/// A client that has gone cannot be told from one that only sends no more, so
/// it keeps its place while there are enough.
void connection::look_at_wait(std::chrono::steady_clock::time_point end) {
  auto ends_with = [this](const char* why) {
    on_reply(request_, to_answer({api_errc::outcome_unknown, why}));
  };
  if (std::chrono::steady_clock::now() >= end)
    return ends_with("the node did not answer in time");
  if (!core_->is_half_full() || !has_hung_up(stream_.socket().native_handle()))
    return wait_until(end);
  core_->count_closed("abandoned");
  last_ = true;
  ends_with(
      "the client has closed its side, and the node is short of connections");
}

/// Held by the backend until it answers, which may be after the server's end.
respond connection::answerer() {
  struct way_back {
    std::shared_ptr<server_core> core; // goes after the executor
    net::any_io_executor executor;
    std::weak_ptr<connection> to;
    std::uint64_t request;
  };
  auto way = std::make_shared<way_back>(
      way_back{core_, stream_.get_executor(), weak_from_this(), request_});
  return [way](api_reply reply) {
    net::post(way->executor, [to = way->to, request = way->request,
                              reply = std::move(reply)]() mutable {
      if (auto self = to.lock())
        self->on_reply(request, std::move(reply));
    });
  };
}

void connection::on_reply(std::uint64_t request, api_reply reply) {
  if (state_ != state::waiting || request != request_)
    return;
  late_.cancel();
  release_body();
  if (auto* render = std::get_if<deferred_answer>(&reply))
    return write((*render)());
  if (auto whole = std::get_if<api_answer>(&reply))
    return write(std::move(*whole));
  auto* events = std::get_if<event_stream>(&reply);
  if (parser_->get().method() == beast_http::verb::head)
    return write(
        {200, {}, events ? "application/x-ndjson" : "text/event-stream"});
  events ? stream_events(*events) : promote(std::move(reply));
}

lent_connection connection::lend(bool keep_alive) {
  state_ = state::streaming;
  stream_.expires_never();
  auto token = with_head(from_, parser_->get()).shown.authorization;
  return {core_,
          {shared_from_this(), &stream_},
          from_.address,
          [this, token]() -> result<caller> {
            if (auto error = check_protection())
              return api_error{api_errc::unauthenticated, error->detail};
            return core_->api().identify({token, from_.shown.certificate});
          },
          [this, keep_alive](bool is_quiet) {
            auto ended = std::exchange(long_response_, nullptr);
            is_quiet ? next(keep_alive) : stream_.close();
          }};
}

void connection::promote(api_reply reply) {
  if (stopping_)
    return refuse_and_close(stopping_error());
  promoted_ = core_->promote();
  if (!promoted_) {
    core_->backend().out_of_connections();
    return refuse_and_close(
        {api_errc::too_many_connections,
         "this node has no connection left for clients and watchers",
         "raise its limit of open files (ulimit -n), or ask another node"});
  }
  auto* upgrade = std::get_if<client_upgrade>(&reply);
  core_->count_request(meter_, route_, upgrade ? 101 : 200, 0);
  if (upgrade)
    long_response_ =
        serve_client(lend(false), parser_->get(), upgrade->welcome);
  else if (auto* items = std::get_if<item_stream>(&reply))
    long_response_ = write_items(lend(false), std::move(*items));
  else
    long_response_ =
        write_states(lend(false), std::get<state_stream>(std::move(reply)));
  parser_.reset();
  buffer_.clear();
  buffer_.shrink_to_fit();
}

void connection::stream_events(const event_stream& what) {
  auto version = parser_->get().version();
  bool keep_alive = !last_ && !stopping_ && !what.follow && version >= 11
                    && parser_->keep_alive();
  core_->count_request(meter_, route_, 200, 0);
  long_response_ = write_events(lend(keep_alive), what, version, keep_alive);
}

void connection::write(api_answer answer) {
  state_ = state::writing;
  std::chrono::duration<double> took =
      std::chrono::steady_clock::now() - asked_;
  core_->count_request(meter_, route_, answer.status, took.count());
  // A browser's EventSource gives up after any other status than 200.
  if ((answer.status == 429 || answer.status >= 500)
      && parser_->get()[beast_http::field::accept] == "text/event-stream")
    answer = {200, "retry: 1000\nevent: end\ndata: " + answer.body + '\n',
              "text/event-stream"};
  bool keep_alive = !last_ && !stopping_ && parser_->keep_alive();
  response_ = response_head(answer, parser_->get().version(), keep_alive);
  if (parser_->get().method() != beast_http::verb::head)
    response_ += answer.body;
  auto written = stream_.write_at_once(response_);
  if (written == response_.size())
    return next(keep_alive);
  stream_.expires_after(core_->settings().write_timeout);
  net::async_write(
      stream_, net::buffer(response_) + written,
      [self = shared_from_this(), keep_alive](error_code ec, std::size_t) {
        if (ec == beast::error::timeout)
          self->core_->count_closed("slow_reader");
        if (!ec)
          self->next(keep_alive);
      });
}

void connection::refuse_and_close(api_error error) {
  last_ = true;
  write(to_answer(error));
}

void connection::next(bool keep_alive) {
  std::string{}.swap(response_);
  if (keep_alive) // it was told so, and may have sent the next request
    read_first();
  else
    linger();
}

// -- closing ------------------------------------------------------------------

/// Unless a request comes before.
void connection::say_goodbye_after(std::chrono::milliseconds limit) {
  late_.set(std::chrono::steady_clock::now() + limit, [this, n = request_] {
    if (state_ == state::idle && request_ == n)
      say_goodbye();
  });
}

/// Without this a client whose request is on its way could not know whether it
/// was done. A browser would take it for the answer to its next request, and an
/// EventSource would give up, so possible browsers get none.
void connection::say_goodbye() {
  if (!parser_ || with_head(from_, parser_->get()).from_page)
    stream_.shut_down();
  else
    turn_away(stopping_ ? to_answer(stopping_error()) : idle_answer());
  state_ = state::closing; // the read that is under way reads away
  late_.set(std::chrono::steady_clock::now() + core_->settings().idle_grace,
            [this] { stream_.close(); });
}

/// Closing with input unread would make the kernel throw away what the client
/// has not read yet; so the input is read first, for a while.
void connection::linger() {
  state_ = state::closing;
  if (stream_.shut_down())
    return stream_.close();
  stream_.expires_after(core_->settings().linger_timeout);
  read_away();
}

void connection::read_away() {
  buffer_.clear();
  stream_.async_read_some(
      buffer_.prepare(read_bytes),
      [self = shared_from_this()](error_code ec, std::size_t) {
        if (ec)
          self->stream_.close();
        else
          self->read_away();
      });
}

void connection::release_body() {
  if (reserved_)
    core_->release(reserved_);
  reserved_ = 0;
}

} // namespace troupe::http
