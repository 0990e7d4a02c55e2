#pragma once

#include <utility>

#include <troupe/cluster/trace/trace_context.hpp>

namespace troupe {

/// While it exists, messages that this thread sends to regions and outlets
/// carry the context.
class trace_scope {
public:
  /// The context must outlive the scope.
  explicit trace_scope(const trace_context& context)
      : outer_(std::exchange(innermost_, context ? &context : nullptr)) {}
  ~trace_scope() { innermost_ = outer_; }
  trace_scope(const trace_scope&) = delete;
  trace_scope& operator=(const trace_scope&) = delete;

  /// Null without a context.
  static const trace_context* innermost() { return innermost_; }

private:
  static inline thread_local constinit const trace_context* innermost_ =
      nullptr;
  const trace_context* outer_;
};

/// The context of the message that a partition actor is handling on this
/// thread, or of a `trace_scope`.
inline trace_context current_trace() {
  auto* context = trace_scope::innermost();
  return context ? *context : trace_context{};
}

} // namespace troupe
