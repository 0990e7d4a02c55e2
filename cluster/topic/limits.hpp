#pragma once

#include <chrono>
#include <cstddef>

/// The limits and periods of subscriptions. runtime/docs/reference/limits.md
/// states them for users.
namespace troupe::topics {

using time = std::chrono::nanoseconds;

inline constexpr std::size_t key_bytes_max = 1024;
inline constexpr std::size_t request_bytes_max = 1024;
inline constexpr std::size_t publication_bytes_max = 1u << 20;
/// Added to the size of each queued item.
inline constexpr std::size_t item_overhead_bytes = 64;

/// Of the node that has the subscribers.
inline constexpr std::size_t node_subscriptions_max = 1u << 18;
/// Both for all queues of a node's partitions, and for all its subscribers'
/// backlogs.
inline constexpr std::size_t node_queue_bytes_max = 64u << 20;
inline constexpr std::size_t backlog_bytes_max = 4u << 20;

/// A partition answers a poll after this time at the latest.
inline constexpr std::chrono::seconds poll_time{5};
/// A session ends if no poll follows an answer for this long.
inline constexpr std::chrono::seconds session_lifetime{15};
/// The same for the session of a partition that is not running.
inline constexpr std::chrono::minutes absent_session_lifetime{10};
/// With more unsent leaves, a node gives up a session that has had no answer
/// for that long.
inline constexpr std::size_t stalled_leaves_max = 1024;

/// Of one partition. Simulations use smaller ones.
struct table_limits {
  std::size_t subscribers = 1u << 16;
  std::size_t subscriber_bytes = 16u << 20; // of their keys and requests
  std::size_t queue_bytes = 4u << 20;
  /// An answer with one item may be larger.
  std::size_t answer_bytes = 1u << 20;
};

} // namespace troupe::topics
