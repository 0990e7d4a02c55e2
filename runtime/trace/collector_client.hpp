#pragma once

#include <chrono>
#include <memory>
#include <string>

#include <troupe/runtime/options/collector_url.hpp>

namespace troupe::tracing {

/// Posts JSON to a collector, on a new connection each time.
///
/// Threads: one calls `post`, and any calls `give_up_after`.
class collector_client {
public:
  explicit collector_client(collector_url url);
  ~collector_client();

  /// Blocks for at most five seconds. Returns the cause of a failure, or an
  /// empty string.
  std::string post(const std::string& body);
  /// After this time, the current request and all later ones fail.
  void give_up_after(std::chrono::milliseconds time);

private:
  class impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::tracing
