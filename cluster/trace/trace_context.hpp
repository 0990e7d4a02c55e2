#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/rare.hpp>

namespace troupe {

/// A W3C trace context, or none. Its text is always valid for an HTTP header.
class trace_context {
public:
  trace_context() = default;
  /// Takes the values of the two headers. As the standard requires, an invalid
  /// `traceparent` gives no context, and an invalid `tracestate` is dropped.
  /// Entries of `tracestate` beyond 512 bytes are dropped too.
  explicit trace_context(std::string_view traceparent,
                         std::string_view tracestate = {});

  explicit operator bool() const { return text_.has_value(); }

  /// Each is empty without a context. The ids are hexadecimal.
  std::string_view traceparent() const { return part(0, parent_size); }
  std::string_view tracestate() const {
    return part(parent_size, std::string::npos);
  }
  std::string_view trace_id() const { return part(3, 32); }
  std::string_view span_id() const { return part(36, 16); }
  bool is_sampled() const;

  // -- for troupe itself ------------------------------------------------------

  /// The form in batches and stored records; empty without a context.
  std::string_view packed() const { return part(0, std::string::npos); }
  static trace_context unpack(std::string_view packed) {
    if (packed.size() < parent_size) [[likely]]
      return {};
    return trace_context{packed.substr(0, parent_size),
                         packed.substr(parent_size)};
  }

  /// These take random numbers. A new trace is sampled.
  static trace_context new_trace(std::uint64_t high, std::uint64_t low,
                                 std::uint64_t span);
  trace_context child(std::uint64_t span) const;
  /// The context that a timer stores. `tracestate` counts the timers so far,
  /// and the trace ends after eight, so that a periodic task does not prolong
  /// it.
  trace_context for_timer() const;

private:
  static constexpr std::size_t parent_size = 55;

  std::string_view part(std::size_t begin, std::size_t size) const {
    return text_ ? std::string_view{*text_}.substr(begin, size)
                 : std::string_view{};
  }

  rare<std::string> text_;
};

} // namespace troupe
