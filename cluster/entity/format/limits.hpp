#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/map/error.hpp>

namespace troupe::entities {

inline constexpr std::size_t key_bytes_max = 1024;
inline constexpr std::size_t value_bytes_max = 1u << 20; // a state or message
inline constexpr std::size_t timers_max = 64;            // per entity
/// All messages, timers, effects and map entries of one handler.
inline constexpr std::size_t output_bytes_max = 16u << 20;
inline constexpr std::size_t maps_max = 64; // per entity
/// The keys in all maps of one entity, whose erasure must fit one log entry.
inline constexpr std::size_t map_key_bytes_max = 64u << 20;
inline constexpr std::size_t batch_bytes_max = 256u << 10;
/// Nodes may send this much in one frame to or from a partition of entities,
/// whatever their settings are. See derived_limits.hpp.
inline constexpr std::size_t frame_bytes_min = 16u << 20;
/// No kind of work begins in a step that has written this much.
inline constexpr std::size_t full_step_bytes = 16u << 20;
/// Calls that wait on one node: for one partition, and for all.
inline constexpr std::size_t channel_bytes_max = 32u << 20;
inline constexpr std::size_t queued_bytes_max = 256u << 20;
using calls::item_overhead_bytes;
inline constexpr std::size_t procedures_max = 65536; // per node
inline constexpr std::size_t watches_max = 262144;   // per node
inline constexpr unsigned procedure_depth_max = 8;
inline constexpr std::uint32_t page_keys_max = 1000;

using calls::timeout_default;
using calls::timeout_max;
/// No retry of a call arrives later than this, unless a process was stalled.
inline constexpr auto retry_window = 3 * timeout_max;
inline constexpr std::chrono::hours cursor_lifetime{1};
/// Of the cursors that have outlived that, a partition keeps the last ones.
inline constexpr std::size_t idle_cursors_max = 256;
inline constexpr std::chrono::hours idempotency_lifetime{24};
/// A scrub leaves younger replies in place, because their callers may retry.
inline constexpr std::chrono::seconds scrub_age{3};
/// A poll for watched states is answered after this time at the latest.
inline constexpr std::chrono::seconds watch_poll_time{5};

/// An object without `memory` counts as this multiple of its stored bytes.
inline constexpr std::size_t object_memory_factor = 6;
/// An entity's details show an object whose load costs no more than this.
inline constexpr std::size_t shown_object_bytes = 512u << 10;
inline constexpr std::chrono::minutes object_idle_time{5};
/// The pieces of an imported object are kept this long after the latest.
inline constexpr std::chrono::hours import_patience{1};

inline constexpr std::size_t transaction_entities_max = 100;
/// Of these, the entities that have a call without an undo.
inline constexpr std::size_t held_entities_max = 16;
/// All output of one entity in a transaction. A hold is a single record.
inline constexpr std::size_t hold_output_bytes_max = 4u << 20;
/// The overdue receipts in the details of one entity.
inline constexpr std::size_t listed_receipts_max = 10;
/// Calls do not wait behind a hold that is older.
inline constexpr std::chrono::seconds hold_patience{5};
/// Of the result of a deferred call without an idempotency key, unless its
/// caller confirms it.
inline constexpr auto result_lifetime = timeout_max;
/// The same if the call only reads, and so may be repeated.
inline constexpr auto read_result_lifetime = 2 * timeout_default;
/// A job without a journal is not repeated later, because its records may have
/// expired.
inline constexpr auto job_lifetime =
    idempotency_lifetime - std::chrono::hours{1};
/// One result in a journal. That of an ask could otherwise be of any size.
inline constexpr std::size_t job_result_bytes_max = 8u << 20;
/// The calls that one job has on their way.
inline constexpr std::size_t job_calls_max = 256;
/// A job that has no news for this long asks whether its calls were lost.
inline constexpr std::chrono::seconds probe_period{30};
/// Each new owner advances the clock of the queues by this, so that all retries
/// and probes are due.
inline constexpr std::chrono::minutes retry_delay_max{1};

/// The limits of one partition. Simulations make them small enough to reach.
struct size_limits {
  /// Above this size it refuses calls that would make it grow; see
  /// `store::bytes_max`.
  std::size_t partition_bytes = 1u << 30;
  /// Backpressure begins at this size of one queue of one key...
  std::size_t backlog_bytes = 16u << 20;
  /// ...and of all inboxes, or of all queues for one target.
  std::size_t pending_bytes = 256u << 20;
  /// The outbox entries in memory: all, and one sender's for one destination.
  std::size_t window_bytes = 16u << 20;
  std::size_t flow_bytes = 256u << 10;
  /// Beyond the window, for each target's destinations that have almost nothing
  /// in it.
  std::size_t window_reserve_bytes = 16u << 20;
  /// A step runs no further handler after this much output.
  std::size_t step_bytes = 1u << 20;
  /// Background work takes this many records at a time.
  std::size_t page_records = 64;
  /// The congested receivers that it remembers, and the keys that feed them.
  std::size_t pressure_marks = 1024;
  /// All holds, with their output and their messages to the next entity. All
  /// receipts may have as much again.
  std::size_t hold_bytes = 16u << 20;
  /// A transaction does not wait behind more calls at one entity.
  std::size_t waiting_transactions = 256;
  /// A job fails beyond these: the replies that it has got, and the failures in
  /// a row that a new release could cure. The latter take about 23 hours.
  std::size_t journal_bytes = 64u << 20;
  unsigned job_failures = 1400;
  /// The jobs that a partition keeps ready to continue without a replay.
  std::size_t cached_jobs = 4096;
  /// Other threads load and save an object whose snapshot and events exceed
  /// this, and so many objects at a time.
  std::size_t small_object_bytes = 64u << 10;
  std::size_t object_tasks = 16;
  /// A snapshot of up to this size is in the head, and replaces each event.
  std::size_t object_head_bytes = 256;
  std::size_t object_page_bytes = 64u << 10;
  std::size_t snapshot_bytes = 1u << 30;
  /// A larger saved form is exported in pieces.
  std::size_t exported_object_bytes = value_bytes_max;
};

inline constexpr size_limits limits_in_memory{.partition_bytes = 256u << 20,
                                              .backlog_bytes = 4u << 20,
                                              .pending_bytes = 64u << 20};
inline constexpr std::size_t indexes_max = 16; // per entity type
inline constexpr std::size_t index_fields_max = 8;
inline constexpr std::size_t mirrors_max = 16;     // per entity type
inline constexpr int listed_refusals_max = 20;     // in the status of a mirror
inline constexpr std::size_t migrations_max = 256; // that a region remembers
inline constexpr std::size_t migration_bytes_max = 4096; // of its message
inline constexpr std::uint32_t migration_rate_default = 10'000;
inline constexpr std::size_t pauses_max = 64; // per partition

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

/// Of effects, and of messages to partition actors and outlets.
inline std::chrono::nanoseconds effect_backoff(unsigned failures) {
  return backoff(failures, std::chrono::milliseconds{100}, retry_delay_max);
}

} // namespace troupe::entities
