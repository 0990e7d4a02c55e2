#pragma once

#include <string>
#include <string_view>

#include <troupe/runtime/entity/access.hpp>
#include <troupe/runtime/entity/task.hpp>

namespace troupe {

/// The first parameter of a procedure. Cheap to copy; valid until the procedure
/// ends.
class context {
public:
  explicit context(entities::procedure_port& port) : port_(&port) {}

  /// The key that the procedure was called with.
  const std::string& key() const { return port_->key(); }
  /// The trace context of the procedure. Its calls inherit it.
  const trace_context& trace() const { return port_->trace(); }

  /// Yields a value or a rejection. Any other failure ends the procedure.
  template <class E, class M>
  auto call(std::string_view key, const M& message) const {
    return entities::typed_api<E>::call_any(*port_, key, message);
  }
  /// Unlike a call, a scan is read again when the procedure is repeated.
  template <class E>
  auto scan(std::string_view prefix = {}, std::string_view cursor = {}) const {
    return entities::typed_api<E>::scan(*port_, prefix, cursor);
  }
  template <class E>
  auto erase(std::string_view key) const {
    return entities::typed_api<E>::erase(*port_, key);
  }

private:
  entities::procedure_port* port_;
};

} // namespace troupe
