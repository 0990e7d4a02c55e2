#pragma once

#include <algorithm>
#include <cstdint>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Messages that count towards the limits of a mailbox, or such a limit.
struct queue_load {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;

  void add(std::uint64_t size) { ++messages, bytes += size; }
  void remove(std::uint64_t size) { --messages, bytes -= size; }
  bool reaches(queue_load limit) const {
    return messages >= limit.messages || bytes >= limit.bytes;
  }
  queue_load scaled(std::uint64_t times, std::uint64_t by) const {
    auto scale = [&](auto x) {
      return std::max<std::uint64_t>(x * times / by, 1);
    };
    return {scale(messages), scale(bytes)};
  }
};

/// What the senders of one node may have in one partition. Queued turns and
/// waiting handlers count, so a key that hangs would fill it. Its partition
/// therefore names such keys to the routers, which keep a reserve beyond the
/// limit for all others. [INV-TURN-6]
struct sender_limit {
  queue_load limit;

  static sender_limit of(const cluster_settings& settings, bool is_local) {
    return {is_local ? queue_load{settings.mailbox_messages_max,
                                  settings.mailbox_bytes_max}
                     : queue_load{settings.stream_messages_max,
                                  settings.stream_bytes_max}};
  }

  /// From this load of turns on, the router gets the reserve.
  queue_load crowded() const { return limit.scaled(1, 4); }
  /// A key with this load may not use it.
  queue_load heavy_key() const { return limit.scaled(1, 32); }
  /// Requests that would add to this load of turns are refused, so that the
  /// rest of the reserve remains for handlers that do not wait.
  queue_load turns_max() const { return limit.scaled(9, 8); }
  queue_load with_reserve() const { return limit.scaled(5, 4); }
};

} // namespace troupe
