#pragma once

#include <chrono>

#include <troupe/runtime/management/fields.hpp>

/// The lines of the event stream.
namespace troupe::management {

/// An event, or a gap in their sequence.
struct event_row {
  TROUPE_MESSAGE(event_row, "ClusterEvent");
  TROUPE_FIELD(std::uint64_t, seq){};
  TROUPE_FIELD(std::string, kind, .key = "event"){};
  TROUPE_FIELD(std::optional<std::int64_t>, time_ms, .if_default = omit){};
  TROUPE_FIELD(std::string, region, .if_default = omit){};
  TROUPE_FIELD(std::optional<partition_id>, partition, .if_default = omit){};
  TROUPE_FIELD(troupe::epoch, epoch, .if_default = omit){};
  TROUPE_FIELD(std::string, node, .if_default = omit){};
  TROUPE_FIELD(std::string, from, .if_default = omit){};
  TROUPE_FIELD(std::string, to, .if_default = omit){};
  TROUPE_FIELD(std::string, cause, .if_default = omit){};
  TROUPE_FIELD(std::optional<double>, duration_ms, .if_default = omit){};
  TROUPE_FIELD(std::optional<double>, move_ms, .if_default = omit){};
  TROUPE_FIELD(std::string, detail, .if_default = omit){};
  TROUPE_FIELD(std::string, message_type, .if_default = omit){};
  TROUPE_FIELD(std::string, history, .if_default = omit){};
  // Of a gap.
  TROUPE_FIELD(std::uint64_t, first, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, last, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, lost, .if_default = omit){};

  void hide_data() {
    if (kind == "dead_letter" || (kind == "move_postponed" && !detail.empty()))
      detail = "(hidden)";
    else if (kind == "partition_failed" || kind == "quarantined")
      cause = "see the node's log";
  }
};

enum class event_sequence { cluster, local };

/// Sequence numbers that are no longer retained, both included.
struct event_gap {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  event_row row() const {
    return {.seq = last,
            .kind = "gap",
            .first = first,
            .last = last,
            .lost = last - first + 1};
  }
};

/// The end of a sequence, as one node knows it.
struct event_position {
  /// Numbers are comparable only within one history: a cluster, or for local
  /// events one run of a node. Empty: the node has no cluster yet.
  std::string history;
  std::uint64_t last = 0;
  /// The node has all events from before this time of its `boot_now`.
  std::chrono::nanoseconds complete_until = std::chrono::nanoseconds::max();
};

struct event_page {
  std::optional<event_gap> gap;  // precedes the events
  std::vector<event_row> events; // consecutive
};

} // namespace troupe::management
