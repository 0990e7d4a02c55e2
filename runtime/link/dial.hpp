#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <troupe/cluster/link/types.hpp>
#include <troupe/runtime/link/tls_handshake.hpp>

namespace troupe::link {

/// One attempt to reach an address: looks up the name, tries what it finds, and
/// encrypts the connection if that is wanted.
///
/// In:      address; a time-out that begins when the name is found, and that
///          its endpoints share.
/// Out:     a line or a refusal, once, unless cancelled before.
/// Threads: that of the io_context.
class dial : public std::enable_shared_from_this<dial> {
public:
  using result = std::variant<line, refusal>;
  using callback = std::function<void(result)>;

  explicit dial(network& in);

  void start(const std::string& address, std::chrono::milliseconds timeout,
             callback done);
  /// The same through a tunnel. The certificate must be that of `address`.
  void start(const std::string& address, tcp_socket tunnel, callback done);
  /// The host that has led to the address, where it stands for several nodes:
  /// the other side's certificate may be for that.
  void found_by(std::string host) { found_by_ = std::move(host); }
  /// `f` is called when the name is found, or within `start` for a number.
  void when_found(std::function<void()> f) { found_ = std::move(f); }
  /// `f` sees the socket when it is connected, before a TLS handshake.
  void when_reached(std::function<void(tcp_socket&)> f) {
    reached_ = std::move(f);
  }
  void cancel();

private:
  void connect(std::vector<tcp::endpoint> to);
  void connect_next(error_code last);
  void on_tried(const tcp::endpoint& to, bool bound, error_code e);
  void secure();
  void give_up(std::string why);
  void finish(result x);

  network& in_;
  tcp_socket socket_;
  std::shared_ptr<tls_handshake> handshake_;
  steady_timer timer_;
  // What our end of the connection is bound to, where it can be.
  std::optional<asio::ip::address> source_;
  std::string address_;
  std::string host_;
  std::string found_by_;
  std::chrono::milliseconds timeout_{};
  steady_clock::time_point until_;
  std::vector<tcp::endpoint> to_; // not tried yet, the next one last
  std::uint64_t tries_ = 0;
  callback done_;
  std::function<void()> found_;
  std::function<void(tcp_socket&)> reached_;
};

} // namespace troupe::link
