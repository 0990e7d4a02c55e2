#pragma once

#include <chrono>
#include <memory>
#include <string>

#include <troupe/runtime/trace/export_settings.hpp>

namespace troupe::tracing {

/// Posts JSON to a collector, on a new connection each time.
///
/// Threads: one calls `post`, and any calls `give_up_after`.
class collector_client {
public:
  struct response {
    std::string error{}; // empty after a success
    bool is_retryable = false;
    std::chrono::seconds retry_after{};
    std::string body{}; // of a success
  };

  explicit collector_client(const export_settings& settings);
  ~collector_client();

  /// Blocks for at most the settings' timeout.
  response post(const std::string& body);
  /// After this time, the current request and all later ones fail.
  void give_up_after(std::chrono::milliseconds time);

private:
  class impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::tracing
