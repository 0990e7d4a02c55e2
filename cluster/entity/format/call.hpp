#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/entity/format/idempotency_key.hpp>
#include <troupe/cluster/entity/format/limits.hpp>
#include <troupe/cluster/map/growth.hpp>

namespace troupe {

/// Wall-clock time. It is virtual in `troupe::testing`.
using wall_time = std::chrono::sys_time<std::chrono::milliseconds>;

} // namespace troupe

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

/// A scan, a find or a command for views. Repeating it does no harm.
inline bool is_builtin(const call& request) {
  return request.procedure && request.kind == item_kind::control;
}

/// As `user_call::activity`.
inline constexpr std::string_view procedure_activity = "the procedure";
inline constexpr const char* awaits_foreign_call =
    "the procedure awaits a call that was not made by its context";

/// Thrown in a procedure for a call that no repetition can make.
struct impossible_call : std::invalid_argument {
  using invalid_argument::invalid_argument;
};

/// What a running procedure uses: on a node, or as a job in a partition.
class procedure_port : public call_port, public calls::rejection_watcher {
public:
  virtual std::string_view region() const = 0;
  virtual const std::string& key() const = 0;
  virtual const trace_context& trace() const = 0;
  virtual wall_time now() const = 0;
  /// The cluster's release number at the procedure's first start.
  virtual std::uint32_t release() const = 0;
  virtual std::optional<std::chrono::milliseconds> time_left() const {
    return std::nullopt;
  }
  virtual void finish(const outcome& result) = 0;
  /// Ends the procedure with an error that every repetition would meet too.
  virtual void abandon(std::string_view why) = 0;

  void start_and_wait(call&&) final {
    throw std::logic_error{"get() would block in a procedure: use co_await"};
  }
  std::shared_ptr<bool> watch_rejection(std::string_view of) final {
    return rejections_.emplace_back(of, std::make_shared<bool>()).second;
  }

protected:
  /// Checks a call of the procedure, and completes it.
  void adopt(call& inner) const {
    if (!inner.idempotency_key.empty() || inner.timeout != timeout_default)
      throw std::logic_error{"a call in a procedure inherits its idempotency "
                             "key and timeout from the procedure's caller"};
    if (inner.kind == item_kind::call)
      inner.kind = item_kind::internal_call;
    if (!inner.trace)
      inner.trace = trace();
  }

  /// Gives a reply or a rejection to the code that waits for it.
  void pass_on(const call& inner, const outcome& result) {
    auto flag =
        result.code == errc::rejected ? watch_rejection(inner.type) : nullptr;
    inner.done({result.code, result.type, result.bytes, &flag});
  }

  /// The program's mistakes, if the procedure of this type has just succeeded.
  std::vector<std::string> unexamined_rejections(std::string_view own_type) {
    std::vector<std::string> texts;
    for (auto& [type, is_examined] : std::exchange(rejections_, {}))
      if (!*is_examined)
        texts.push_back(
            "the procedure " + std::string{own_type}
            + " has succeeded without examining the rejection of "
            + std::string{type}
            + "; test the reply, or call value() or ignore() on it");
    return texts;
  }

private:
  std::vector<std::pair<std::string_view, std::shared_ptr<bool>>> rejections_;
};

/// The port of a procedure that runs on a node, as each that `is_builtin` does.
class node_port : public procedure_port {
public:
  static node_port& of(procedure_port& port) {
    return dynamic_cast<node_port&>(port);
  }

  virtual key_layout layout() const = 0;
  /// The procedure lives at least as long as the result.
  virtual std::shared_ptr<procedure_environment> environment() = 0;
  virtual std::chrono::nanoseconds deadline() const = 0;
};

} // namespace troupe::entities
