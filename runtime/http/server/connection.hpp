#pragma once

#include <troupe/runtime/http/server/long_response.hpp>
#include <troupe/runtime/http/server/server_core.hpp>
#include <troupe/runtime/socket/lazy_timer.hpp>
#include <troupe/runtime/socket/stream.hpp>

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>

namespace troupe::http {

/// One client: shakes hands if it speaks TLS, reads a request, has it answered,
/// writes the answer, and so on. What a client pipelines waits in the buffer
/// and the socket.
///
/// In:      bytes, of any kind and pace.
/// Out:     one reply per request, in order.
/// Errors:  input that is not HTTP, or over a limit, is answered and the
///          connection closed; a slow client is cut off.
/// Threads: all members run on the thread of the stream.
class connection : public std::enable_shared_from_this<connection> {
public:
  connection(std::shared_ptr<server_core> core,
             boost::asio::ip::tcp::socket socket,
             std::shared_ptr<void> thread_use);

  ~connection();

  /// Enters the server and starts to read; false when the server is full.
  bool start();

  /// Ends once nothing is under way. A request that begins from here on is
  /// refused; so is, by what is said last, one that an idle client sends in the
  /// moment in which its connection ends.
  void finish();

  /// Answers what is under way as it stands, and ends.
  void give_up();

  /// Ends now.
  void abort();

  /// Since when it has waited for a request, or did until it ended; nothing
  /// once one came. From any thread.
  std::optional<std::chrono::steady_clock::time_point> idle_since() const;

  /// Ends if it is idle: another one needs its descriptor.
  void make_room();

private:
  enum class state { idle, reading, waiting, writing, streaming, closing };

  using place = server_core::place;
  using error_code = boost::system::error_code;
  using parser =
      boost::beast::http::request_parser<boost::beast::http::string_body>;

  /// Says one thing, as far as that goes at once, and no more after it.
  void turn_away(const api_answer& answer);
  void greet();
  void on_greeted(error_code ec);
  void read_first();
  void skip_line_ends();
  void read_header();
  void parse_header();
  void on_header(error_code ec);
  void read_body();
  void read_more();
  void on_read_error(error_code ec);
  std::optional<api_error> check_protection();
  bool has_small_body() const;
  std::optional<api_error> check_header();
  std::optional<api_error> check_caller();
  std::optional<api_error> reserve_body(std::size_t bytes);
  void answer();
  respond answerer();
  void wait_until(std::chrono::steady_clock::time_point end);
  void look_at_wait(std::chrono::steady_clock::time_point end);
  void on_reply(std::uint64_t request, api_reply reply);
  void stream_events(const event_stream& what);
  void promote(api_reply reply);
  lent_connection lend(bool keep_alive);
  void write(api_answer answer);
  void refuse_and_close(api_error error);
  void say_goodbye_after(std::chrono::milliseconds limit);
  void say_goodbye();
  void next(bool keep_alive);
  void linger();
  void read_away();
  void release_body();

  // Before everything that needs its I/O context to be destroyed.
  std::shared_ptr<server_core> core_;
  std::shared_ptr<void> thread_use_;
  http::stream stream_;
  lazy_timer late_;
  boost::beast::flat_buffer buffer_;
  std::optional<parser> parser_;
  std::string response_; // while it is written
  std::shared_ptr<long_response> long_response_;
  api_request from_;          // what each request says of its sender
  std::uint64_t number_ = 0;  // in the server; zero: not entered
  std::uint64_t request_ = 0; // counted on this connection
  std::size_t reserved_ = 0;  // bytes for the body
  state state_ = state::idle;
  place place_ = place::regular;
  std::atomic<std::chrono::steady_clock::time_point> idle_since_{}; // 0: busy
  bool last_ = false;     // no request after this one
  bool promoted_ = false; // see server_core::promote
  bool stopping_ = false; // the server
  bool refused_ = false;  // the request, since the server stops
  std::string_view route_;
  server_core::request_meter meter_;
  std::chrono::steady_clock::time_point asked_;
};

} // namespace troupe::http
