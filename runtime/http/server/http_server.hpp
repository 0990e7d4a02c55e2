#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/http/server/http_settings.hpp>
#include <troupe/runtime/metrics/registry.hpp>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

namespace troupe::http {

/// Serves a node's HTTP interface.
///
/// In:      connections; settings, a backend that outlives the server, and the
///          registry that its metrics go to.
/// Out:     replies, in the order of the requests on each connection. After a
///          stop no call of the backend is under way and none follows.
/// Errors:  `start` names the address when it cannot listen on it. A bad client
///          loses its connection, nothing else.
/// Threads: its own for I/O, one by default. `start` and `stop` may be called
///          again, from any other thread.
class http_server {
public:
  http_server(http_settings settings, api_backend& backend,
              metrics::registry& metrics);

  ~http_server();

  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;

  /// The port that it listens on.
  result<std::uint16_t> start();

  /// Cuts off no request: gives what is under way `stop_grace`, then answers it
  /// as it stands; refuses what comes meanwhile. Idle connections and event
  /// streams end within two `idle_grace`.
  void stop();

  /// The same for a node that can still relay messages: the last request of
  /// each connection is served, so that clients with keep-alive see no error.
  void drain();

  /// As in the settings, with the real port: "127.0.0.1:8101".
  std::string address() const;

  /// For people: "https://127.0.0.1:8101/". One that takes plain requests too
  /// is shown as http.
  std::string url() const;

  /// Zero while stopped. As `address`, from any thread, the backend's too.
  std::uint16_t port() const { return port_; }

private:
  class running;

  const http_settings settings_;
  api_backend& backend_;
  metrics::registry& metrics_;
  std::mutex mutex_;
  std::unique_ptr<running> running_;
  std::atomic<std::uint16_t> port_{0};
};

} // namespace troupe::http
