#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include <troupe/runtime/http/server/long_response.hpp>

namespace troupe::http {

/// Writes a response whose body is produced over time. It asks for more only
/// after the socket has taken the last piece, so a slow reader costs one piece.
/// Its headers and heartbeats keep proxies from buffering or ending the stream.
///
/// Errors:  it ends if its client leaves, or takes nothing for `write_timeout`.
/// Threads: all members run on the thread of the stream.
class stream_writer : public long_response,
                      public std::enable_shared_from_this<stream_writer> {
public:
  struct framing {
    std::string_view content_type;
    unsigned http_version = 11;
    bool is_chunked = false; // otherwise the body ends with the connection
    bool keeps_alive = false;
    /// It waits for new content. Otherwise it ends with what there is.
    bool follows = true;
  };

  void start();
  void finish() override;

protected:
  struct piece {
    std::string text{};
    bool is_last = false;
  };

  stream_writer(lent_connection connection, framing how);

  /// Only for a stream that follows. `wake` may be called on any thread.
  virtual void subscribe(std::function<void()> wake) = 0;
  /// Runs after each write, wake-up and tick.
  virtual piece next() = 0;
  /// Text that means nothing to the reader.
  virtual std::string heartbeat() = 0;

  const lent_connection& lent() const { return lent_; }
  bool follows() const { return follows_; }

private:
  using error_code = boost::system::error_code;
  enum class stage { idle, writing, writing_last, ended };

  std::string head() const;
  std::function<void()> waker();
  void await_hang_up();
  void await_tick();
  void pump();
  void write(std::string bytes, stage next);
  void end(bool is_complete);

  const lent_connection lent_;
  const framing framing_;
  boost::asio::steady_timer timer_;
  stage stage_ = stage::idle;
  bool follows_ = framing_.follows; // until `finish`
  unsigned idle_ticks_ = 0;
  std::string output_; // while it is written
  std::array<char, 64> ignored_{};
};

} // namespace troupe::http
