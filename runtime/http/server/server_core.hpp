#pragma once

#include <troupe/runtime/http/api/api.hpp>
#include <troupe/runtime/http/gateway/memory_account.hpp>
#include <troupe/runtime/http/server/http_settings.hpp>
#include <troupe/runtime/metrics/registry.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe::http {

class connection;

/// What the connections of one server share. It outlives them, and whatever a
/// backend still holds to answer them.
///
/// Threads: any.
class server_core {
public:
  server_core(const http_settings& settings, api_backend& backend,
              metrics::registry& metrics);

  /// One for each thread. A connection stays with its context.
  struct thread_context {
    boost::asio::io_context io{1};
    /// Makes `io` open its descriptors now, and not during a shortage.
    boost::asio::steady_timer first_object{io};
    /// Each of its connections has a copy.
    std::shared_ptr<void> in_use = std::make_shared<char>();
  };

  std::deque<thread_context>& contexts() { return contexts_; }

  const http_settings& settings() const { return settings_; }

  http::api& api() { return api_; }
  api_backend& backend() { return backend_; }

  /// For a connection that begins now.
  http::protection protection() const {
    return settings_.safety ? settings_.safety->now() : http::protection{};
  }

  // -- the open connections ---------------------------------------------------

  enum class place {
    regular,
    /// Messages that wait for their answers may take all regular places. Then
    /// an eighth more are let in, for probes and operators: one request each,
    /// which sends no message.
    spare,
    /// Its request is read, and refused unless it leads to `promote`. Thousands
    /// of watchers may reconnect at once.
    surplus,
  };
  /// The number is zero if there are too many.
  std::pair<std::uint64_t, place> enter(std::weak_ptr<connection> x);

  /// The connection becomes a client's or a watcher's, and frees its place.
  /// False: there are too many of these.
  bool promote();

  void leave(std::uint64_t number, bool is_promoted);

  bool is_half_full();

  /// See `http_server::drain`.
  std::atomic<bool> is_draining{false};

  std::vector<std::shared_ptr<connection>> connections();

  /// Waits until all connections left; false when the time is over before.
  bool wait_empty(std::chrono::milliseconds limit);

  // -- what request bodies may take -------------------------------------------

  bool reserve(std::size_t bytes);

  void release(std::size_t bytes);

  std::shared_ptr<memory_account> open_client_account() const {
    return std::make_shared<memory_account>(client_memory_,
                                            settings_.client_bytes_max);
  }

  // -- metrics ----------------------------------------------------------------

  struct request_meter {
    std::string_view route;
    int status = 0;
    metrics::counter* count = nullptr;
    metrics::histogram* duration = nullptr;
  };

  /// `last` belongs to the caller, and saves the lock for a similar request.
  void count_request(request_meter& last, std::string_view route, int status,
                     double seconds);

  /// A connection that ended otherwise than by the client's or our wish.
  void count_closed(const char* reason);

private:
  request_meter meter_for(std::string_view route, int status);

  const http_settings settings_;
  const std::shared_ptr<memory_pool> client_memory_ =
      std::make_shared<memory_pool>(settings_.client_bytes_total_max);
  api_backend& backend_;
  http::api api_;
  metrics::registry& metrics_;
  metrics::gauge& open_;
  metrics::gauge& clients_;
  std::mutex mutex_;
  std::condition_variable left_;
  /// By route and status, because a lookup in the registry is slow.
  std::map<std::pair<std::string_view, int>, request_meter> requests_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::weak_ptr<connection>> connections_;
  std::size_t promoted_ = 0; // of the connections
  std::atomic<std::size_t> body_bytes_{0};
  std::deque<thread_context> contexts_;
};

} // namespace troupe::http
