#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/trace/trace_context.hpp>

namespace troupe::tracing {

enum class operation : std::uint8_t {
  call,    // on the calling node, including retries and the commit
  handler, // on the owner
  effect,
};

/// It has no keys, payloads or error texts, because those are users' data.
struct span_record {
  trace_context context;
  std::string parent_id; // empty for the root of a trace
  operation kind = operation::call;
  std::string region;
  std::string type;
  std::chrono::nanoseconds began{}; // since 1970
  std::chrono::nanoseconds ended{};
  errc result = errc::none;
};

/// The clock and the randomness for spans, and their receiver.
///
/// Threads: any. No function waits for I/O.
class tracer {
public:
  /// Decides whether a call without a context begins a trace.
  virtual bool begins_trace() = 0;
  virtual std::uint64_t random() = 0;
  virtual std::chrono::nanoseconds now() = 0;
  virtual void record(span_record finished) = 0;

protected:
  ~tracer() = default;
};

/// Whether an operation under this context gets a span. Otherwise the context
/// is passed on unchanged.
inline bool is_recorded(tracer* to, const trace_context& context) {
  return context && to && context.is_sampled();
}

/// The same for a call that enters the cluster, which may begin a trace.
inline bool is_recorded_at_entry(tracer* to, const trace_context& context) {
  return to && (context ? context.is_sampled() : to->begins_trace());
}

/// An operation that has begun.
class span {
public:
  /// Replaces the parent in `context` with this span. Without a parent, the
  /// span begins a trace.
  span(tracer& to, trace_context& context, operation kind,
       std::string_view region, std::string_view type);

  void end(errc result) const;

private:
  tracer* tracer_;
  span_record record_;
};

} // namespace troupe::tracing
