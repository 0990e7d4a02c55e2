#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/entity/format/idempotency_key.hpp>
#include <troupe/cluster/entity/format/limits.hpp>
#include <troupe/cluster/map/growth.hpp>

namespace troupe::entities {

using calls::call;
using calls::call_port;
using calls::completion;
using calls::item_kind;
using calls::outcome;

class procedure_environment;

/// The limits that the caller's side enforces.
inline failure check_limits(const call& request) {
  if (request.key.size() > key_bytes_max)
    return limit_exceeded(errc::key_too_long, "the key", request.key.size(),
                          key_bytes_max);
  if (auto size = idempotency_text(request.idempotency_key).size();
      size > key_bytes_max)
    return limit_exceeded(errc::key_too_long, "the idempotency key", size,
                          key_bytes_max);
  if (request.payload.size() > value_bytes_max)
    return limit_exceeded(errc::message_too_large, request.type,
                          request.payload.size(), value_bytes_max);
  return calls::check_timeout(request);
}

class procedure_port : public call_port, public calls::rejection_watcher {
public:
  virtual std::string_view region() const = 0;
  virtual const std::string& key() const = 0;
  virtual key_layout layout() const = 0;
  virtual const trace_context& trace() const = 0;
  /// The procedure lives at least as long as the result.
  virtual std::shared_ptr<procedure_environment> environment() = 0;
  virtual std::chrono::nanoseconds deadline() const = 0;
  virtual void finish(const outcome& result) = 0;
};

} // namespace troupe::entities
