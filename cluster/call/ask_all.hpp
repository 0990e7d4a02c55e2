#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <troupe/cluster/call/call.hpp>

namespace troupe::calls {

/// The type of the reply to `receiver::all_partitions`.
inline constexpr std::string_view all_results_type = "troupe.v1.Results";
inline constexpr std::size_t all_results_bytes_max = 16u << 20;
/// The asks of one `ask_all` that are open at once, for each owner. A node that
/// hangs therefore delays only its own partitions.
inline constexpr std::uint32_t ask_all_window = 128;

struct ask_all_ports {
  std::function<std::chrono::nanoseconds()> now;
  /// The name of a partition's node; empty without one.
  std::function<std::string(partition_id)> owner_of;
  /// Completions must run one at a time, and never inside this function.
  std::function<void(call&&)> start;
};

/// Asks each of `partitions` partitions once, within the request's timeout.
/// Then completes the request with one result for each, in their order. A
/// partition that was not asked in time has the error `expired`.
void ask_all(call&& request, std::uint32_t partitions, ask_all_ports ports);

} // namespace troupe::calls
