#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include <troupe/cluster/entity/batch.hpp>

/// The records that a partition of entities stores beside their states.
namespace troupe::entities {

template <class T>
using text_map = std::map<std::string, T, std::less<>>;

/// Both clocks at one instant.
struct moment {
  wall_time wall{};
  std::chrono::nanoseconds steady{};
};

/// How long a partition has run, over all its owners, in whole seconds. It is
/// measured on monotonic clocks, so no jump of the time advances it.
using uptime = std::chrono::milliseconds;

struct timer {
  wall_time due{};
  std::chrono::milliseconds period{}; // zero: it fires once
  std::string type{};
  std::string payload{};
};

struct parked_message {
  std::string type{};
  std::string payload{};
  std::string timer_name{}; // empty unless a timer sent it
  trace_context trace{};
};

/// The parked messages of one entity, by number. It is never empty.
struct inbox {
  std::map<std::uint64_t, parked_message> messages;
  text_map<std::uint64_t> by_timer;
  std::size_t bytes = 0;
};

/// The unit of backpressure in an outbox.
struct destination {
  target_kind kind = target_kind::entity;
  partition_id partition = 0; // of a region, or the lane of an outlet
  std::string name{};         // a region, an outlet or an effect's request type

  friend auto operator<=>(const destination&, const destination&) = default;
};

/// An outbox entry: a message or an effect that is not acknowledged yet.
struct outgoing {
  sequence number{};
  destination to{};
  std::string key{};
  std::string type{};
  std::string payload{};
  std::string sender{}; // its key; empty for a message to an entity
  std::string id{};     // of an effect that began in another partition
  trace_context trace{};

  /// It is for the `job_queue`, not for a `channel`.
  bool is_job() const {
    return to.kind == target_kind::actor || to.kind == target_kind::effect;
  }
  std::size_t bytes() const {
    return key.size() + sender.size() + payload.size() + trace.packed().size()
           + item_overhead_bytes;
  }
};

using outgoing_ptr = std::shared_ptr<const outgoing>;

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
  table_cursor copy{};
  table_cursor purge{finished}; // erases the records of other partitions
};

/// Deduplicates the calls of one client.
struct client_cursor {
  std::uint64_t last = 0;
  wall_time used{};      // by the later of the client's and the host's clocks
  std::string replies{}; // unconfirmed: (counter, code, type, bytes) each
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

  bool is_valid(wall_time now, uptime running) const {
    return expires > now || held_until > running;
  }
};

} // namespace troupe::entities
