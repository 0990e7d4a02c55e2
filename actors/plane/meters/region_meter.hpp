#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include <troupe/actors/plane/meters/sampled_latency.hpp>
#include <troupe/actors/plane/meters/type_meters.hpp>
#include <troupe/actors/scheduling/sharded_counter.hpp>
#include <troupe/cluster/map/error.hpp>

namespace troupe {

/// The measurements of one region on one node.
/// runtime/docs/reference/metrics.md defines them.
///
/// Threads: any.
struct region_meter {
  using number = std::atomic<std::uint64_t>;

  sampled_latency request;
  sampled_latency queue;
  latency_histogram handler;
  sampled_latency commit;
  type_meters by_type{handler};

  // Routed messages in the mailboxes of local partitions.
  sharded_counter enqueued; // without those that were given back
  sharded_counter finished;
  number held{0};
  std::array<number, errc_count> errors{};

  // Of entities.
  sharded_counter entity_handlers;
  number cache_misses{0};
  sharded_counter cache_hits;
  number timers{0};
  number late_timers{0};
  number hold_wait_ns{0};
  number outbox_messages{0};
  number parked_messages{0};
  number inbox_messages{0}; // including the parked ones
  number waiting_timers{0}; // keys whose timers are paused or under pressure
  number pending_bytes{0};  // of all queues, on disk if the region is durable
  number window_bytes{0};   // of the outbox entries that are in memory
  number cache_bytes{0};    // including clients' stored replies
  number entities{0};       // that have a stored state
  number uncounted{0};      // partitions that are still counting them
  number objects{0};        // in memory
  number object_bytes{0};
  number object_loads{0};
  number object_rebuilds{0};
  number object_snapshots{0};

  // Of this node's partitions as publishers.
  sharded_counter publications;
  number subscribers{0};
  number publication_bytes{0}; // that are not acknowledged
  // Of this node's subscribers.
  number subscriptions{0};
  number deliveries{0};
  number gaps{0};
  number stalled_sessions{0};
  number stalled_partition_sessions{0}; // of subscribing partitions

  // Of this node's partition actors.
  number pending_timers{0};
  number failing_timers{0};
  number partitions_behind_timers{0};
  number pending_outputs{0};

  void count_errors(errc reason, std::uint64_t count = 1) {
    if (auto index = static_cast<std::size_t>(reason); index < errors.size())
      errors[index] += count;
  }
  /// The owner counts the failure of a handler, and a rejection is no error.
  void count_call_result(errc code, std::string_view type) {
    if (code != errc::none && code != errc::rejected
        && code != errc::handler_failed) [[unlikely]] {
      count_errors(code);
      ++by_type.of(code == errc::unknown_type ? "" : type).errors;
    }
  }
  std::uint64_t mailbox_messages() const {
    auto done = finished.value(); // first, since `enqueued` is ahead
    return std::max(enqueued.value(), done) - done;
  }
};

} // namespace troupe
