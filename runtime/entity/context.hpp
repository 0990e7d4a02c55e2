#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/runtime/call/task.hpp>
#include <troupe/runtime/entity/access.hpp>
#include <troupe/runtime/entity/codec.hpp>

namespace troupe {

/// The first parameter of a procedure that only reads, so that its replies need
/// no records. Cheap to copy; valid until the procedure ends.
class read_context {
public:
  explicit read_context(entities::procedure_port& port) : port_(&port) {}

  /// The key that the procedure was called with.
  const std::string& key() const { return port_->key(); }
  /// The trace context of the procedure. Its calls inherit it.
  const trace_context& trace() const { return port_->trace(); }
  /// The time. In a job, that of its latest reply, or else of its start, so it
  /// is the same when the job is replayed.
  wall_time now() const { return port_->now(); }
  /// The time until the caller's deadline. None in a job.
  std::optional<std::chrono::milliseconds> time_left() const {
    return port_->time_left();
  }
  /// The lowest release number among the cluster's members when the procedure
  /// first began. So it is the same when a job is replayed, and when a caller
  /// repeats its idempotency key.
  std::uint32_t cluster_release() const { return port_->release(); }

  /// Only for const handlers, and for procedures that take a `read_context`.
  template <class E, class M>
  auto call(std::string_view key, const M& message) const {
    return entities::typed_api<E>::call_reader(*port_, key, message);
  }

  /// Unlike a call, these two are read again when a caller repeats the
  /// procedure. A job gets their first result again.
  template <class E>
  auto scan(std::string_view prefix = {}, std::string_view cursor = {}) const {
    return entities::typed_api<E>::scan(*port_, prefix, cursor);
  }
  template <class E>
  auto find(const entities::find_request& query,
            std::string_view cursor = {}) const {
    return entities::typed_api<E>::find(*port_, query, cursor);
  }

protected:
  entities::procedure_port* port_;
};

/// The first parameter of any other procedure.
///
/// It can also `ask` and `tell` partition actors. A procedure that a caller
/// repeats does so again.
class context : public read_context, public calls::ask_access<context> {
public:
  using read_context::read_context;

  /// Yields a value or a rejection. Any other failure ends the procedure.
  template <class E, class M>
  auto call(std::string_view key, const M& message) const {
    return entities::typed_api<E>::call_any(*port_, key, message);
  }
  template <class E>
  auto erase(std::string_view key) const {
    return entities::typed_api<E>::erase(*port_, key);
  }
  /// Only in a job: runs the function in the `effects` of `E` that takes this
  /// request, again while it throws, and yields its result.
  template <class E, class M>
  auto perform(const M& request) const {
    return entities::typed_api<E>::await_effect(*port_, key(), request);
  }

private:
  friend ask_access;
  calls::ask_origin asks() { return {*port_}; }
};

} // namespace troupe
