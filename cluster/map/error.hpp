#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

/// Every way in which troupe refuses something. The names are the reasons in
/// events, status and metrics; numbers travel between nodes and are never
/// reused.
enum class errc : std::uint8_t {
  none = 0,
  /// The message does not have the form (key, payload...).
  malformed_message = 1,
  /// No node has announced a region of this name.
  unknown_region = 2,
  /// The node that must decode the message does not know its type.
  unknown_type = 3,
  /// The partition number is not below the region's partition count.
  partition_out_of_range = 4,
  /// The key is longer than `key_bytes_max`.
  key_too_long = 5,
  /// The message exceeds `frame_bytes_max`, or its events or a saved state
  /// exceed their size limit.
  message_too_large = 6,
  /// Backpressure: a queue on the message's path is full, or would make it miss
  /// its deadline.
  overloaded = 7,
  /// The message's deadline passed before it could be processed.
  expired = 8,
  /// No node can currently run the partition.
  no_owner = 9,
  /// The cluster has no leader supported by a majority of the voters.
  no_quorum = 10,
  /// The partition moved after the handler ran but before it replied.
  moved = 11,
  /// The request may or may not have been processed, for example because the
  /// owner crashed.
  outcome_unknown = 12,
  /// The message was forwarded more often than the hop limit allows, or its
  /// chain of asks is too deep.
  hop_limit = 13,
  /// This node is not the leader.
  not_leader = 14,
  /// The command conflicts with the current shard map; see the detail.
  conflict = 15,
  /// No node has this name or id.
  unknown_node = 16,
  /// The node is shutting down.
  stopping = 17,
  /// The partition could not start, or is suspended.
  quarantined = 18,
  /// No handler matches the message, or the handler threw an exception.
  handler_failed = 19,
  /// The lease of the sending partition has expired.
  not_owner = 20,
  /// A setting or region option is unknown or has an invalid value.
  invalid_setting = 21,
  /// The data directory cannot be used; the detail says why.
  data_directory = 22,
  /// An address cannot be used; the detail says why.
  address_in_use = 23,
  /// The cluster rejected this node; the detail says why.
  foreign_node = 24,
  /// The node has not been started, or was started twice.
  wrong_state = 25,
  /// A handler did not return in time for its partition to stop or start.
  overrun = 26,
  /// The partition lost its progress in a stream, which must be replayed.
  needs_replay = 27,
  /// A handler or procedure has rejected the call with `troupe::reject`. An
  /// entity's handler has then changed nothing.
  rejected = 28,
  /// A client has no valid token or certificate, or does not trust the node's
  /// certificate.
  unauthenticated = 29,
  /// A client lacks the role for this call or region.
  forbidden = 30,
  /// Keys wait for each other in separate chains of asks. This request has not
  /// run, so that the others can; the detail names the keys.
  deadlock = 31,
};

inline constexpr std::size_t errc_count = 32;

/// The code's name, such as "unknown_region".
std::string_view to_string(errc code);

/// A refusal: what is wrong, and what to do next.
struct failure {
  errc code = errc::none;
  std::string detail;
  std::string hint;

  explicit operator bool() const { return code != errc::none; }
};

} // namespace troupe
