#pragma once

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
  // Of a gap.
  TROUPE_FIELD(std::uint64_t, first, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, last, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, lost, .if_default = omit){};

  void hide_data() {
    if (kind == "dead_letter")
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
  bool anew = false; // the numbers began at 1 again, so the count is unknown

  event_row row() const {
    if (anew)
      return {.seq = last,
              .kind = "gap",
              .cause = "the node was started again, and counts from 1"};
    return {.seq = last,
            .kind = "gap",
            .first = first,
            .last = last,
            .lost = last - first + 1};
  }
};

struct event_page {
  std::optional<event_gap> gap;  // precedes the events
  std::vector<event_row> events; // consecutive
};

} // namespace troupe::management
