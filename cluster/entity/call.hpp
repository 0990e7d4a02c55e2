#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/idempotency_key.hpp>
#include <troupe/cluster/entity/limits.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/growth.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

/// The result of a call. The views are valid during its completion only.
struct outcome {
  errc code = errc::none;
  std::string_view type{};  // of the reply; empty: there is none
  std::string_view bytes{}; // the reply, or the text of the error
  /// Of a rejection in a procedure: to be set once its code has looked at it.
  const std::shared_ptr<bool>* is_examined = nullptr;
};

using completion = std::function<void(const outcome&)>;

/// The numbers travel between nodes.
enum class item_kind : std::uint8_t {
  call = 0,          // from outside: only types that are listed in `api`
  internal_call = 1, // from a procedure
  control = 2,       // answered by the host itself; see proto/entity.proto
  message = 3,       // from a partition's outbox
  transfer = 4,      // from the outbox of a parent to its child; see splitter
};

class procedure_environment;
class procedure_port;

/// Starts a procedure. Destroying the result cancels it.
using procedure_function = std::shared_ptr<void>(procedure_port& port,
                                                 std::string_view request);

/// A call without its C++ types. `region` and `type` have static storage.
struct call {
  item_kind kind = item_kind::call;
  std::string_view region{};
  std::string key{};
  std::string_view type{};
  std::string payload{};
  procedure_function* procedure = nullptr; // runs on the caller's node
  std::string idempotency_key{};
  std::uint64_t fingerprint = 0; // of the request, if it has such a key
  std::optional<partition_id> partition{}; // instead of the key's partition
  std::chrono::milliseconds timeout = timeout_default;
  /// Runs exactly once. If it is empty, a failure becomes a dead letter.
  completion done{};
  /// Without a completion: an immediate `overloaded` is no dead letter.
  bool sender_retries = false;
  /// The caller has more calls at hand, and will call `flush`.
  bool awaits_flush = false;
  /// Its procedure goes on if the partition does not answer soon.
  bool is_optional = false;
  /// Of a procedure: it changes nothing, so a repetition needs no records.
  bool is_read_only = false;
  trace_context trace{};
  rare<tracing::span> span{}; // ends with the call

  void set_idempotency_key(std::string_view text,
                           std::string_view caller = {}) {
    idempotency_key = scoped_idempotency_key(text, caller);
  }
  /// Its share of the limits for waiting calls.
  std::size_t bytes() const {
    return key.size() + payload.size() + idempotency_key.size()
           + trace.packed().size() + item_overhead_bytes;
  }
};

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
  if (request.timeout > timeout_max)
    return {errc::invalid_setting, "the timeout is longer than 10 minutes", {}};
  if (request.timeout.count() <= 0)
    return {errc::expired, "the timeout has passed", {}};
  return {};
}

/// Carries calls: a node, a simulated node or a running procedure.
class call_port {
public:
  virtual ~call_port() = default;
  /// Returns the error code if the call is refused at once.
  virtual errc start(call&& request) = 0;
  /// Returns after the completion has run.
  virtual void start_and_wait(call&& request) = 0;
};

class procedure_port : public call_port {
public:
  virtual std::string_view region() const = 0;
  virtual const std::string& key() const = 0;
  virtual key_layout layout() const = 0;
  virtual const trace_context& trace() const = 0;
  /// The procedure lives at least as long as the result.
  virtual std::shared_ptr<procedure_environment> environment() = 0;
  virtual std::chrono::nanoseconds deadline() const = 0;
  /// The result is to be set once the procedure has examined this rejection.
  virtual std::shared_ptr<bool> watch_rejection(std::string_view of) = 0;
  virtual void finish(const outcome& result) = 0;
};

} // namespace troupe::entities
