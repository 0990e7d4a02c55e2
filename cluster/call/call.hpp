#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe {
class suspended_handler;
} // namespace troupe

namespace troupe::entities {

class procedure_port;

/// Starts a procedure. Destroying the result cancels it.
using procedure_function = std::shared_ptr<void>(procedure_port& port,
                                                 std::string_view request);

} // namespace troupe::entities

/// What calls to entities and asks to partition actors have in common.
namespace troupe::calls {

inline constexpr std::chrono::seconds timeout_default{30};
inline constexpr std::chrono::minutes timeout_max{10};
/// Added to the size of each queued or stored item.
inline constexpr std::size_t item_overhead_bytes = 160;

/// The result of a call. The views are valid during its completion only.
struct outcome {
  errc code = errc::none;
  std::string_view type{};  // of the reply; empty: there is none
  std::string_view bytes{}; // the reply, or the text of the error
  /// Of a rejection in a procedure: to be set once its code has looked at it.
  const std::shared_ptr<bool>* is_examined = nullptr;
  /// The reply, instead of `bytes`. The completion may move from it.
  google::protobuf::Message* parsed = nullptr;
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

enum class receiver : std::uint8_t {
  entity,          // the call is retried and deduplicated
  partition_actor, // an ask, which runs at most once
  all_partitions,  // one ask for each partition; see ask_all.hpp
  effect,          // a function of the entity type, which a job awaits
};

/// An empty text means no key. entity/idempotency_key.hpp lists the scopes.
inline std::string scoped_idempotency_key(std::string_view text,
                                          std::string_view caller) {
  if (text.empty())
    return {};
  auto scope = caller.empty() ? "u" : 'n' + std::string{caller} + '\0';
  return scope.append(text);
}

/// The one-way message that undoes a call of a transaction.
struct undo_message {
  std::string_view type; // has static storage
  std::string payload;
};

/// A call without its C++ types. `region` and `type` have static storage.
struct call {
  item_kind kind = item_kind::call;
  std::string_view region{};
  std::string key{};
  std::string_view type{};
  std::string payload{};
  entities::procedure_function* procedure = nullptr; // on the caller's node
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
  /// Of a procedure: its transactions hold their entities instead of using an
  /// undo, because it was first run below map level 16.
  bool avoids_undo = false;
  /// Otherwise a handler's call inherits the handler's deadline.
  bool has_own_timeout = false;
  /// By a coroutine, which cannot go on without the reply.
  bool is_awaited = false;
  receiver to = receiver::entity;
  /// Of a procedure: the cluster's release number at its first start.
  std::uint32_t release = 0;
  trace_context trace{};
  rare<tracing::span> span{}; // ends with the call
  /// The `caf::scheduled_actor` that sends the call, and in which `done` runs.
  void* actor = nullptr;
  /// Of a procedure: it ends unless this allows each of its calls.
  rare<std::function<bool(const call&)>> permit{};
  ask_chain chain{};
  /// The start of the timeout, if the call has waited since. 0: it starts now.
  boot_time began{0};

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

inline failure check_timeout(const call& request) {
  if (request.timeout > timeout_max)
    return {errc::invalid_setting, "the timeout is longer than 10 minutes", {}};
  if (request.timeout.count() <= 0)
    return {errc::expired, "the timeout has passed", {}};
  return {};
}

/// The coroutine of a partition actor that this thread is running, if any.
inline thread_local constinit suspended_handler* running_handler = nullptr;

/// Carries calls: a node, a simulated node, a client or a running procedure.
class call_port {
public:
  virtual ~call_port() = default;
  /// Returns the error code if the call is refused at once.
  virtual errc start(call&& request) = 0;
  /// Returns after the completion has run.
  virtual void start_and_wait(call&& request) = 0;
  /// As `call::avoids_undo`.
  virtual bool avoids_undo() const { return false; }
};

/// Notices rejections that a procedure never examines.
class rejection_watcher {
public:
  /// The result is to be set once the procedure has examined this rejection.
  virtual std::shared_ptr<bool> watch_rejection(std::string_view of) = 0;

protected:
  ~rejection_watcher() = default;
};

} // namespace troupe::calls
