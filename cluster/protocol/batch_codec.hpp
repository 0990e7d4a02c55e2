#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/batch.hpp>
#include <troupe/cluster/protocol/protocol.hpp>

/// Converts between the batches of clients and those between nodes. Only the
/// first format is public; the second may change with any release.
namespace troupe::protocol {

/// The facts that a node adds to a client's batch.
struct batch_origin {
  std::string_view caller; // the authenticated name; empty: there is none
  std::string_view client_id;
  wall_time now;
  /// The same for all encodings of a message.
  std::uint64_t (*fingerprint)(std::string_view type, std::string_view payload);
  bool with_deadlines = true; // all nodes read them
};

/// For a node: the first `count` calls. They can only become public calls or
/// erasures, under a cursor of this caller. [INV-CLIENT-1] [INV-CLIENT-2]
std::string to_host_batch(const v1::Batch& batch, int count,
                          const batch_origin& origin);
/// For a node: makes a partition drop the stored replies of a closed client.
std::string release_batch(std::uint32_t modulus, const batch_origin& origin);
/// For a node. False if the reply is malformed.
bool from_host_reply(std::string_view reply, v1::Results& to);

/// For a node: the scoped idempotency key of a single call, if it has one.
failure read_idempotency_key(const v1::Invoke& invoke,
                             const batch_origin& origin, std::string& to);

/// For a node: whether the deferred call of this ticket was the caller's own.
/// [INV-CLIENT-1]
bool owns_ticket(std::string_view text, const batch_origin& origin);

inline trace_context trace_of(const v1::Call& call) {
  return trace_context{call.traceparent(), call.tracestate()};
}

/// For a client.
void set_trace(const trace_context& trace, v1::Call& to);
void from_dispatcher_batch(std::string_view batch, v1::Batch& to);
std::string to_dispatcher_reply(const v1::Results& results);

} // namespace troupe::protocol
