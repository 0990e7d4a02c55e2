#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>

#include <troupe/actors/scheduling/sharded_counter.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// A node's message counters, for metrics and accounting. With no message in
/// flight, accepted = settled() + unknown, and each message is counted once.
struct plane_counters {
  sharded_counter accepted;
  sharded_counter delivered; // enqueued in a local mailbox
  sharded_counter processed; // by local partitions
  sharded_counter unbegun;   // removed from a local mailbox unprocessed
  sharded_counter sent;      // to another node
  sharded_counter returned;  // returned to this node
  sharded_counter answered;  // responses of local partitions
  sharded_counter unknown;
  sharded_counter for_others; // finished here, accepted elsewhere
  sharded_counter by_others;  // accepted here, reported finished elsewhere
  std::array<std::atomic<std::uint64_t>, errc_count> dropped{}; // by reason
  std::atomic<std::uint64_t> held{0};                           // a gauge
  std::atomic<std::uint64_t> held_bytes{0};
  sharded_counter mailbox_payload; // counted payload bytes in local mailboxes
  // Outgoing messages of durable partitions that started and finished waiting
  // for a commit. They count as accepted only afterwards.
  sharded_counter put_off;
  sharded_counter taken_up;
  // Of all topic tables that have sessions: their number, and their queues.
  std::atomic<std::uint64_t> topic_tables{0};
  std::atomic<std::uint64_t> topic_bytes{0};
  // Of the publications that wait for subscribing partitions.
  std::atomic<std::uint64_t> backlog_bytes{0};

  void drop(errc why) {
    dropped[static_cast<std::size_t>(why)].fetch_add(1,
                                                     std::memory_order_relaxed);
  }
  std::uint64_t dropped_sum() const;

  /// The number of accepted messages whose outcome is known.
  std::uint64_t settled() const;
  /// The size of the messages that wait in local mailboxes.
  std::uint64_t mailbox_bytes() const;
};

/// A message that could not be delivered.
struct dead_letter {
  std::string region;
  partition_id partition = 0;
  std::string key; // truncated if long
  errc why = errc::none;
  std::string type; // of the payload's first element
};

/// Describes the failure of a partition's handler or hook.
struct handler_failure {
  std::string region;
  partition_id partition = 0;
  troupe::epoch epoch;
  std::string where; // such as "cart.Add for 'alice'", or "on_save"
  std::string why;
  bool ends = false; // the failure terminates the partition
};

struct feed_report;

/// Notifications from the data plane to its node.
struct plane_listener {
  virtual ~plane_listener() = default;
  virtual void lost_message(dead_letter) = 0;
  virtual void handler_failed(handler_failure) {}
  /// This node no longer hosts the region, because its actor would lose state.
  virtual void region_refused(const std::string& /*region*/,
                              const std::string& /*why*/) {}
  /// The callback of an ask has thrown an exception with this text.
  virtual void callback_failed(const std::string&) {}
  virtual void feed_reported(const feed_report&) {}
  /// A message to the region has a type that only this node can receive.
  virtual void local_only_type(const std::string& /*region*/,
                               const std::string& /*type*/) {}
  /// The plane was idle, and needs ticks again.
  virtual void plane_wakes() {}
};

} // namespace troupe
