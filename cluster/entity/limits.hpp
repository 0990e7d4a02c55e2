#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/map/error.hpp>

namespace troupe::entities {

inline constexpr std::size_t key_bytes_max = 1024;
inline constexpr std::size_t value_bytes_max = 1u << 20; // a state or message
inline constexpr std::size_t timers_max = 64;            // per entity
/// All messages, timers, effects and map entries of one handler.
inline constexpr std::size_t output_bytes_max = 16u << 20;
/// Above these sizes a partition refuses calls that would make it grow.
inline constexpr std::size_t durable_bytes_max = 1u << 30;
inline constexpr std::size_t memory_bytes_max = 256u << 20;
inline constexpr std::size_t maps_max = 64; // per entity
/// The keys in all maps of one entity, whose erasure must fit one log entry.
inline constexpr std::size_t map_key_bytes_max = 64u << 20;
/// Above this size an inbox, or the outbox for one destination, is congested.
inline constexpr std::size_t congestion_bytes = 4u << 20;
inline constexpr std::size_t batch_bytes_max = 256u << 10;
/// Calls that wait on one node: for one partition, and for all.
inline constexpr std::size_t channel_bytes_max = 32u << 20;
inline constexpr std::size_t queued_bytes_max = 256u << 20;
/// Added to the size of each queued or stored item.
inline constexpr std::size_t item_overhead_bytes = 160;
inline constexpr std::size_t procedures_max = 65536; // per node
inline constexpr std::size_t watches_max = 262144;   // per node
inline constexpr unsigned procedure_depth_max = 8;
inline constexpr std::uint32_t page_keys_max = 1000;

inline constexpr std::chrono::seconds timeout_default{30};
inline constexpr std::chrono::minutes timeout_max{10};
/// No retry of a call arrives later than this, unless a process was stalled.
inline constexpr auto retry_window = 3 * timeout_max;
inline constexpr std::chrono::hours cursor_lifetime{1};
/// Of the cursors that have outlived that, a partition keeps the last ones.
inline constexpr std::size_t idle_cursors_max = 256;
inline constexpr std::chrono::hours idempotency_lifetime{24};
/// A scrub leaves younger replies in place, because their callers may retry.
inline constexpr std::chrono::seconds scrub_age{3};

inline failure limit_exceeded(errc code, std::string_view subject,
                              std::size_t bytes, std::size_t limit) {
  return {code,
          std::string{subject} + " has " + std::to_string(bytes)
              + " bytes, the limit is " + std::to_string(limit),
          {}};
}

/// The pause after `failures` failures in a row: doubles from `first` to
/// `last`.
inline std::chrono::nanoseconds backoff(unsigned failures,
                                        std::chrono::nanoseconds first,
                                        std::chrono::nanoseconds last) {
  return std::min(first * (1 << (std::clamp(failures, 1u, 20u) - 1)), last);
}

} // namespace troupe::entities
