#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/fields.hpp>
#include <troupe/cluster/entity/format/request_kind.hpp>

/// The wire format between a dispatcher and a host. A batch is a header and
/// items. Its reply has one result for each item of a prefix of the batch.
namespace troupe::entities {

/// The call has not run. It succeeds once sender and receiver agree on the
/// keys.
inline constexpr outcome is_being_split{
    errc::overloaded, {}, "the partition is being split"};
/// No item of the batch has run, and its sender tries again.
inline constexpr std::string_view is_catching_up =
    "the entity store is catching up";

/// Orders the items of one source. A client's epoch is 0. [INV-ENTITY-5]
struct sequence {
  std::uint64_t epoch = 0;
  std::uint64_t counter = 0;

  friend auto operator<=>(const sequence&, const sequence&) = default;
};

struct batch_header {
  std::uint32_t modulus = 0; // that the sender routed by; 0: for transfers
  std::string_view client{}; // the source of all calls in the batch
  wall_time oldest_call{};   // both by the client's clock
  wall_time sent{};

  void write(std::string& out) const {
    put_fields(out, modulus, client, oldest_call, sent);
  }
  bool read(std::string_view& in) {
    return take_fields(in, modulus, client, oldest_call, sent);
  }
};

struct batch_item {
  item_kind kind = item_kind::call;
  sequence number{};
  std::string_view key{};
  std::string_view type{};
  std::string_view payload{};
  std::string_view source{};          // of a message
  std::string_view idempotency_key{}; // of a call
  std::uint64_t fingerprint = 0;
  std::string_view trace{};   // a packed `trace_context`
  std::uint32_t flow = 0;     // a hash of a message's sender; 0: unknown
  bool is_read_ahead = false; // its records are in the store's cache
  /// Of a call that somebody waits for: its timeout, or 0, and what was left of
  /// it when the batch was sent.
  std::uint32_t timeout_ms = 0;
  std::uint32_t left_ms = 0;

  /// Differs from each kind. It and the trace precede an item that has one.
  static constexpr char trace_marker = 'T';
  static constexpr char flow_marker = 'F'; // likewise
  static constexpr char read_ahead_marker = 'R';
  static constexpr char deadline_marker = 'D'; // from `map_level_deadlines` on

  void write(std::string& out) const {
    if (is_read_ahead) [[unlikely]]
      out += read_ahead_marker;
    if (timeout_ms != 0)
      put_fields(out, deadline_marker, timeout_ms, left_ms);
    if (flow != 0)
      put_fields(out, flow_marker, flow);
    if (!trace.empty()) [[unlikely]]
      put_fields(out, trace_marker, trace);
    if (kind >= item_kind::message)
      put_fields(out, kind, number.counter, key, type, payload, source,
                 number.epoch);
    else
      put_fields(out, kind, number.counter, key, type, payload, idempotency_key,
                 fingerprint);
  }
  bool read(std::string_view& in) {
    trace = {};
    flow = timeout_ms = left_ms = 0;
    is_read_ahead = in.starts_with(read_ahead_marker);
    in.remove_prefix(is_read_ahead ? 1 : 0);
    if (char marker = 0; in.starts_with(deadline_marker)
                         && !take_fields(in, marker, timeout_ms, left_ms))
      return false;
    if (char marker = 0;
        in.starts_with(flow_marker) && !take_fields(in, marker, flow))
      return false;
    if (char marker = 0;
        in.starts_with(trace_marker) && !take_fields(in, marker, trace))
      return false;
    if (!take_fields(in, kind, number.counter, key, type, payload)
        || kind > item_kind::transfer)
      return false;
    return kind >= item_kind::message
               ? take_fields(in, source, number.epoch)
               : take_fields(in, idempotency_key, fingerprint);
  }
};

/// Any number of these precede the results of an impatient batch. No call of
/// such a key has run, and there may be no result at all.
struct unread_key {
  static constexpr char marker = 'U';

  std::string_view key{};

  void write(std::string& out) const { put_fields(out, marker, key); }
  bool read(std::string_view& in) {
    char first = 0;
    return in.starts_with(marker) && take_fields(in, first, key);
  }
};

struct item_result {
  enum class status : std::uint8_t {
    final = 0,   // no copy of the item will take effect later
    not_run = 1, // this copy did not run, but the host has recorded nothing
  };

  status state = status::final;
  outcome result{};
  /// Of a message: the parts of a `pressure`.
  std::uint8_t pressure = 0;
  bool is_wide = false;
  std::string_view cause{};

  /// Differs from each status, and precedes a result that has a cause.
  static constexpr char cause_marker = 'C';

  void write(std::string& out) const {
    if (!cause.empty()) [[unlikely]]
      put_fields(out, cause_marker, is_wide, cause);
    put_fields(out, state, result.code, result.type, result.bytes, pressure);
  }

  bool read(std::string_view& in) {
    if (char marker = 0; in.starts_with(cause_marker)
                         && !take_fields(in, marker, is_wide, cause))
      return false;
    return take_fields(in, state, result.code, result.type, result.bytes,
                       pressure)
           && state <= status::not_run;
  }
};

} // namespace troupe::entities
