#pragma once

#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::entities {

/// The numbers are stored, and are those of proto::PendingKind.
enum class queue_kind : std::uint8_t {
  inbox = 1,
  unsent = 2,   // messages to entities
  external = 3, // effects, jobs, and messages to actors and outlets
  timers = 4,   // one item, which stands for the timers that wait in its line
  calls = 5,    // and steps of transactions, which wait behind a hold
  waiting_jobs = 6, // each item stands for a job whose next call cannot leave
};

inline queue_kind kind_of(const destination& to) {
  return to.kind == target_kind::entity ? queue_kind::unsent
                                        : queue_kind::external;
}

struct queue_id {
  std::string key{}; // of the entity
  queue_kind kind = queue_kind::inbox;
  destination to{}; // its partition is a lane

  std::string text() const { return joined_fields(key, kind) + to.text(); }

  static queue_id from(std::string_view text) {
    queue_id id;
    read_fields(text, id.key, id.kind);
    id.to = destination::from(text);
    return id;
  }
};

/// The queue in which an entry waits for the window. All messages from one key
/// to another share a queue, however the receiver's region grows.
inline queue_id queue_for(std::string_view sender, const outgoing& entry) {
  constexpr std::uint32_t lanes = 16;
  queue_id id{std::string{sender}, kind_of(entry.to), entry.to};
  if (entry.to.kind == target_kind::entity)
    id.to.partition = partition_of(entry.key, lanes);
  else if (entry.to.is_performed())
    id.to.partition = 0;
  return id;
}

/// A message, a firing of a timer, or an effect.
struct queue_item {
  std::string type{};
  /// That of a named item is a record of its own, so that the item moves
  /// cheaply. See `queue_table::load`.
  std::string payload{};
  std::string name{}; // of a timer, or the id of an external entry
  trace_context trace{};
  wall_time since{};
  std::string receiver{};
  partition_id partition = 0; // as in its `destination`
  unsigned failures = 0;
  item_position position{};
  std::uint64_t bytes = 0; // its share of the backlog
  std::string firing{};    // of a timer
  bool is_undo = false;    // of a transaction's step
};

/// Each queue stands in one line, which says what it waits for. A line's name
/// is one of these letters, which are stored, followed by the given detail.
enum class line_kind : char {
  ready = 'r',       // for its turn
  bulk = 'b',        // the same, for the receivers of a fan-out
  parked = 'f',      // for a retry
  in_flight = 'w',   // the ownership: for its own entries to leave the window
  destination = 'd', // the destination: for room in the window
  slowed = 's',      // see `backpressure::throttle`
  blocked = 't',     // the backlog: until it is below its limit
  held = 'h',        // for the end of a transaction
  paused = 'p',      // the generation of the pauses: for a resumption
  jobs = 'j',        // for the time at which its first job is due
  receiver = 'e',    // the destination: until it takes the calls of jobs
  object = 'o',      // see `object_keeper::line_for`
};

inline std::string line_name(line_kind kind, std::string_view detail = {}) {
  return std::string(1, static_cast<char>(kind)).append(detail);
}

inline line_kind kind_of(std::string_view line) {
  return static_cast<line_kind>(line.at(0));
}

/// A copy of the record that describes one queue.
struct queue {
  queue_id id{};
  std::uint64_t count = 0;
  std::uint64_t named_count = 0;
  std::uint64_t bytes = 0;
  item_position floor{}; // no item is earlier
  std::string line = line_name(line_kind::ready);
  uptime turn_at{}; // orders the line
  // Of an inbox whose first message has failed.
  bool is_parked = false;
  unsigned attempts = 0;
  std::string error{}; // of jobs: the id of one that is stalled
  /// Until the inbox is empty again, timers wait behind its messages.
  bool was_parked = false;
  /// When the oldest effect that has failed was added; zero: none is known.
  wall_time failing_since{};

  void failed(wall_time since) {
    failing_since =
        failing_since == wall_time{} ? since : std::min(failing_since, since);
  }

  void wait_in(std::string next_line, uptime at) {
    line = std::move(next_line);
    turn_at = at;
  }

  /// Its first message has gone.
  void unpark(uptime now) {
    was_parked = std::exchange(is_parked, false) || was_parked;
    attempts = 0;
    error.clear();
    wait_in(line_name(line_kind::ready), now);
  }
};

} // namespace troupe::entities
