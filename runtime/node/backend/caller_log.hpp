#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/support/complaints.hpp>
#include <troupe/runtime/support/log_line.hpp>

namespace troupe {

/// What the log says of those who ask over HTTP: each command of a caller who
/// has a name; a refusal once a minute for each caller, and never more than so
/// many a minute, since strangers cause them.
///
/// Threads: any.
class caller_log {
public:
  static constexpr std::size_t refusals_max = 20; // a minute

  /// None: it is no news.
  std::optional<log_line> add(const http::judgement& what, boot_time now);

private:
  complaints said_;
  std::mutex mutex_; // for what follows
  boot_time since_{0};
  std::size_t told_ = 0;
  std::uint64_t left_out_ = 0;
};

} // namespace troupe
