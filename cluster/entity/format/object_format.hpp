#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/format/records.hpp>

/// An object is stored as a head in `table::states`, and as the pages of a
/// snapshot and the later events in `table::objects`. Their numbers ascend
/// within a partition, and no record of `table::objects` ever changes.
namespace troupe::entities {

inline constexpr const char* objects_need_level =
    "objects can be stored from map level 17 on: finish the upgrade";

struct object_head {
  /// Of the snapshot. 0: no head is stored.
  std::uint64_t number = 0;
  bool has_snapshot = false; // otherwise the events apply to a new object
  std::uint64_t snapshot_bytes = 0;
  /// The later events have numbers between these two, and above `number`.
  std::uint64_t first_event = number;
  std::uint64_t last_event = 0;
  std::uint64_t event_bytes = 0;
  /// The effort of their replay, as the size of a snapshot that takes as long.
  std::uint64_t event_cost = 0;
  std::string snapshot{}; // unless it is in pages

  /// No protobuf message begins so. A program that expects one therefore fails
  /// at this key, and changes nothing.
  static constexpr std::string_view mark{"\0\1", 2};

  static bool is_head(std::string_view state) {
    return state.starts_with(mark);
  }

  /// A plain state counts as a snapshot.
  static object_head from(record_value state) {
    object_head head;
    if (state && is_head(*state)) {
      auto rest = state->substr(mark.size());
      read_fields(rest, head.number, head.has_snapshot, head.snapshot_bytes,
                  head.first_event, head.last_event, head.event_bytes,
                  head.event_cost, head.snapshot);
    } else if (state) {
      head.has_snapshot = true;
      head.snapshot_bytes = (head.snapshot = *state).size();
    }
    return head;
  }
  std::string text() const {
    return std::string{mark}
           + joined_fields(number, has_snapshot, snapshot_bytes, first_event,
                           last_event, event_bytes, event_cost, snapshot);
  }

  bool has_pages() const { return snapshot.size() < snapshot_bytes; }
  std::uint64_t bytes() const { return snapshot_bytes + event_bytes; }
  /// Of a load.
  std::uint64_t cost() const { return snapshot_bytes + event_cost; }
};

/// The keys of a snapshot's pages continue with the `ordered_key` of an offset.
inline std::string pages_key(std::string_view entity, std::uint64_t number) {
  return joined_fields(entity, 'p') + ordered_key(number);
}
inline std::string events_key(std::string_view entity, std::uint64_t number) {
  return joined_fields(entity, 'e') + ordered_key(number);
}

/// Builds a list of events. Each has a type, which is empty if it is that of
/// the event before, and its bytes. Two lists in a row are a list again.
struct event_list {
  void add(std::string_view type, std::string_view event) {
    bool is_same = !bytes.empty() && type == last_type;
    put_fields(bytes, is_same ? std::string_view{} : type, event);
    if (!is_same)
      last_type = type;
  }

  /// Calls `visit(type, event)`.
  static void each(std::string_view list, auto visit) {
    for (std::string_view type, named, event; !list.empty();) {
      read_fields(list, named, event);
      visit(type = named.empty() ? type : named, event);
    }
  }

  std::string bytes;
  std::string last_type;
};

/// An entity has one in `table::chores` while it may have obsolete records in
/// `table::objects`. The fields describe an import in pieces.
struct object_chore {
  std::uint64_t number = 0; // of its pages; 0: none is missing
  std::uint64_t checksum = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t received_checksum = 0;
  uptime expires{}; // zero: there is no import

  static object_chore from(std::string_view text) {
    object_chore one;
    read_added_fields(text, one.number, one.checksum, one.received_bytes,
                      one.received_checksum, one.expires);
    return one;
  }
  std::string text() const {
    return joined_fields(number, checksum, received_bytes, received_checksum,
                         expires);
  }
};

/// The checksum of exported pieces, after one more.
inline std::uint64_t checksum_with(std::uint64_t before,
                                   std::string_view piece) {
  return hash_of(joined_fields(before, hash_of(piece)));
}

} // namespace troupe::entities
