#pragma once

#include <troupe/runtime/socket/encryption.hpp>
#include <troupe/runtime/socket/io_handler.hpp>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::http {

/// A connection at either end: plain, or sealed by TLS. Beast and Asio take it
/// for any stream, and are compiled for this one only.
///
/// In, out: as `boost::beast::tcp_stream`, with its timeouts.
/// Errors:  what TLS finds wrong is `not_trusted`, and `trouble` says it.
/// Threads: one at a time, that of its executor.
class stream {
public:
  using executor_type = boost::asio::any_io_executor;
  using error_code = boost::system::error_code;
  using socket_type = boost::asio::ip::tcp::socket;
  using clock = std::chrono::steady_clock;

  static constexpr auto not_trusted = boost::system::errc::protocol_error;
  /// What a server answers so, it has not read.
  static constexpr auto not_encrypted =
      boost::system::errc::wrong_protocol_type;

  /// `how`: those who connected to a server have to speak.
  explicit stream(socket_type socket, protection how = {});
  ~stream();

  executor_type get_executor();
  socket_type& socket();

  // For what begins from here on; the connection ends with
  // `boost::beast::error::timeout`.
  void expires_after(std::chrono::nanoseconds x);
  void expires_at(clock::time_point x);
  void expires_never();

  void cancel();
  void close();

  /// A server's first step: hears what the client speaks, and shakes hands. A
  /// plain client that is not to be is `not_encrypted`, and can be answered.
  void greet(io_handler done);

  void connect(const boost::asio::ip::tcp::resolver::results_type& to,
               io_handler done);

  /// A client's step after that. It is through before the server has judged our
  /// certificate: that shows when something is read.
  void shake_hands(tls::session_ptr session, io_handler done);

  /// The client has said something.
  bool has_heard() const;

  /// A client's certificate that is good; none: it showed none.
  tls::certificate_ptr certificate() const;

  bool is_sealed() const;

  /// Whether `now` knows the CA of that certificate, and it has not ended.
  bool is_still_believed(const protection& now);

  /// What was wrong with TLS, for people, without a subject: "does not speak
  /// TLS". Empty: nothing.
  std::string trouble() const;

  /// Writes a prefix without waiting, and returns its size. It reports no
  /// error.
  std::size_t write_at_once(std::string_view text);

  /// As far as that goes at once, and nothing to a client of whom it is not
  /// known yet how it speaks.
  void say(std::string_view text);

  /// Says that nothing follows, and keeps reading. Waits with it, too, for the
  /// client to show how it speaks.
  error_code shut_down();

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& to, Handler&& handler) {
    boost::asio::mutable_buffer first;
    for (auto i = boost::asio::buffer_sequence_begin(to),
              end = boost::asio::buffer_sequence_end(to);
         i != end && first.size() == 0; ++i)
      first = boost::asio::mutable_buffer(*i);
    read(first, io_handler(std::forward<Handler>(handler)));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& from, Handler&& handler) {
    parts some;
    for (auto i = boost::asio::buffer_sequence_begin(from),
              end = boost::asio::buffer_sequence_end(from);
         i != end && some.count < some.all.size(); ++i)
      if (boost::asio::const_buffer x(*i); x.size() > 0)
        some.all[some.count++] = x;
    write(some, io_handler(std::forward<Handler>(handler)));
  }

private:
  struct impl;

  /// Some buffers, in one write.
  struct parts {
    using value_type = boost::asio::const_buffer;
    using const_iterator = const value_type*;
    const_iterator begin() const { return all.data(); }
    const_iterator end() const { return all.data() + count; }

    static constexpr std::size_t count_max = 32; // a header has one a line
    std::array<value_type, count_max> all;
    std::size_t count = 0;
  };

  void read(boost::asio::mutable_buffer to, io_handler done);
  void write(const parts& from, io_handler done);

  std::unique_ptr<impl> impl_;
};

} // namespace troupe::http
