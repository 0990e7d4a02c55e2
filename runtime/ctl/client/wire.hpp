#pragma once

#include <troupe/runtime/ctl/client/address.hpp>
#include <troupe/runtime/socket/stream.hpp>

#include <boost/asio/io_context.hpp>

#include <optional>

namespace troupe::ctl {

/// A connection on which one thing at a time is under way, and waited for.
class wire {
public:
  using error_code = boost::system::error_code;
  using clock = std::chrono::steady_clock;

  /// A new one; that of before is gone.
  error_code dial(const address& to, clock::time_point until);

  error_code shake_hands(tls::session_ptr session);

  /// Once it was dialled.
  http::stream& stream() { return *stream_; }

  /// Runs one operation to its end; `start` gets the handler.
  template <class Start>
  error_code run(Start start) {
    std::optional<error_code> out;
    start([&out](error_code ec, auto&&...) { out = ec; });
    context_.restart();
    while (!out)
      context_.run_one();
    return *out;
  }

private:
  boost::asio::io_context context_;
  std::optional<http::stream> stream_;
};

} // namespace troupe::ctl
