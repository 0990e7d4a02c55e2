#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include <troupe/cluster/entity/format/batch.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/map/partitioning.hpp>

/// The records that a partition of entities stores beside their states.
namespace troupe::entities {

template <class T>
using text_map = std::map<std::string, T, std::less<>>;

/// Both clocks at one instant.
struct moment {
  wall_time wall{};
  std::chrono::nanoseconds steady{};
};

/// How long a partition has run, over all its owners. It is
/// measured on monotonic clocks, so no jump of the time advances it.
using uptime = std::chrono::milliseconds;

struct timer {
  wall_time due{};
  std::chrono::milliseconds period{}; // zero: it fires once
  std::string type{};
  std::string payload{};
  /// An operator has discarded a firing. Until one succeeds, none is parked.
  bool is_skipped = false;
  /// Differs each time that the timer is set; see timer_firing.hpp.
  std::uint64_t seed = 0;
  trace_context trace{}; // of its first firing
};

/// How far a backlog is over its limit.
struct pressure {
  /// Its size in multiples of the limit, less one for each key in between.
  std::uint8_t level = 0;
  bool is_wide = false; // it applies to the message's type, whatever the key
  std::string cause{};  // names the backlog
};

/// Orders the items of a queue.
struct item_position {
  uptime at{};              // when an effect may start; otherwise zero
  std::uint64_t number = 0; // unique in the partition

  item_position next() const { return {at, number + 1}; }
  friend auto operator<=>(const item_position&, const item_position&) = default;
};

/// Destinations share the outbox window. The retries of an effect count as its
/// `retry_partition`, so that they do not displace first attempts.
struct destination {
  target_kind kind = target_kind::entity;
  partition_id partition = 0; // of a region, or the lane of an outlet
  std::string name{};         // a region, an outlet or an effect's request type

  static constexpr partition_id retry_partition = 1;

  /// Its entries come from `perform`, and have no order.
  bool is_performed() const {
    return kind == target_kind::effect || kind == target_kind::job;
  }
  /// The type by which an operator selects an item. A job has that of its
  /// request.
  const std::string& shown_type(const std::string& type) const {
    return is_performed() ? name : type;
  }

  std::string text() const { return joined_fields(kind, name, partition); }
  static destination from(std::string_view text) {
    destination to;
    read_fields(text, to.kind, to.name, to.partition);
    return to;
  }

  friend auto operator<=>(const destination&, const destination&) = default;
};

struct node_request;

/// An outbox entry: a message or an effect that is not acknowledged yet.
struct outgoing {
  sequence number{};
  destination to{};
  std::string key{};
  std::string type{};
  std::string payload{};
  std::string sender{}; // its key; empty for a message to an entity
  /// Of an external entry that had another number at first, or is a timer's.
  std::string id{};
  trace_context trace{};
  std::string origin{}; // the `message_origin`, if a split has copied it

  // These are not stored.
  std::uint32_t flow = 0; // a hash of the sender
  unsigned failures = 0;
  wall_time since{};
  /// Of an effect that stays in its queue while it runs.
  std::optional<item_position> queued_at{};
  /// Of an effect that a job awaits. The job repeats it if it is lost.
  std::shared_ptr<const node_request> awaited{};

  /// It only asks for the receiver's pressure, and counts as a duplicate there.
  bool is_probe() const { return number == sequence{}; }

  /// Its receiver is no entity, so it goes to the `effect_queue`.
  bool is_external() const {
    return to.kind == target_kind::actor || to.is_performed();
  }
  /// Otherwise a walk over the queues finds it too.
  bool is_unqueued_external() const { return is_external() && !queued_at; }
  std::size_t bytes() const {
    return key.size() + sender.size() + payload.size() + trace.packed().size()
           + item_overhead_bytes;
  }
};

using outgoing_ptr = std::shared_ptr<const outgoing>;

inline std::uint32_t flow_of(std::string_view sender) {
  return static_cast<std::uint32_t>(hash_of(sender) >> 32) | 1;
}

/// Names a partition as a source of messages.
inline std::string source_name(std::string_view region, partition_id p) {
  return std::string{region} + '/' + std::to_string(p);
}

/// The stable id of an outbox entry of `source`.
inline std::string id_of(std::string_view source, const outgoing& entry) {
  return !entry.id.empty()
             ? entry.id
             : std::string{source} + '/' + std::to_string(entry.number.epoch)
                   + '/' + std::to_string(entry.number.counter);
}

/// Receivers deduplicate a message by its first source and its number there.
struct message_origin {
  std::string_view source;
  sequence number;

  static message_origin of(std::string_view source, const outgoing& message) {
    message_origin first{source, message.number};
    if (std::string_view text = message.origin; !text.empty())
      read_fields(text, first.source, first.number.epoch, first.number.counter);
    return first;
  }
  std::string text() const {
    return joined_fields(source, number.epoch, number.counter);
  }
};

/// A position in a pass over all paged tables.
struct table_cursor {
  std::uint8_t table = 0; // an index of `paged_tables`, or their end
  std::string key{};
};

/// The keys of a partition, and its progress in a split; see `splitter`.
struct split_state {
  static constexpr std::uint8_t finished = 0xff;

  std::uint32_t modulus = 0; // 0: it has no keys yet
  /// The receiver of a parent's copy; in the child, its own number once the
  /// copy has begun. 0: there is no copy.
  partition_id child = 0;
  std::uint32_t attempt = 0;
  /// In a parent, the transfer that completes its phase. In a child, the last
  /// transfer that it has applied.
  sequence mark{};
  /// Up to here, the other half of a split may have copies of its messages.
  sequence last_shared{};
  table_cursor copy{};
  table_cursor purge{finished}; // erases the records of other partitions
};

/// Deduplicates the calls of one client.
struct client_cursor {
  std::uint64_t last = 0;
  wall_time used{}; // by the later of the client's and the host's clocks
  std::string_view replies{}; // unconfirmed: (counter, code, type, bytes) each
  uptime active_at{};
};

/// The reply to a call with an idempotency key.
struct recorded_reply {
  wall_time expires{};
  std::uint64_t fingerprint = 0;
  errc code = errc::none;
  std::string type{};
  std::string bytes{};
  std::string key{}; // of the entity
  /// It outlasts `expires` until then, because a client may be retrying.
  uptime held_until{};
  /// The other entities that it may quote, as an `entity_list`. None: an
  /// earlier release has recorded it.
  std::optional<std::string> quoted{};

  bool is_valid(wall_time now, uptime running) const {
    return expires > now || held_until > running;
  }
};

} // namespace troupe::entities
