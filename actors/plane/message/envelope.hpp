#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <caf/error.hpp>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>

#include <troupe/actors/plane/message/node_path.hpp>
#include <troupe/actors/plane/message/stream_place.hpp>
#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/trace/trace_context.hpp>

namespace troupe {

/// What a message counts for in bounded queues beside its payload.
inline constexpr std::size_t element_bytes = 256;

// A request id on the wire consists of the slot's number and a sequence number
// within that slot.
inline constexpr std::uint32_t sequence_bits = 28;
inline constexpr std::uint32_t slot_bits = 32;

inline std::uint32_t sequence_of(std::uint64_t request) {
  return static_cast<std::uint32_t>(request & ((1u << sequence_bits) - 1));
}

/// A message on its way to a partition.
struct envelope {
  /// (key, payload...), as its sender made it or as a `wire_element`. Names who
  /// asks, unless that stands in `request` and `sender`.
  caf::mailbox_element_ptr element;
  node_id origin;             // the node whose router accepted it
  incarnation origin_started; // which start of it; unset: this one
  std::uint64_t request = 0;  // the origin's number; 0: nobody waits
  std::uint64_t sender = 0;   // actor id at the origin; 0: anonymous
  boot_time deadline{0};      // when a router that holds it drops it; 0: never
  time_limit limit{};         // a batch of calls has only its beginning
  std::size_t bytes = element_bytes; // what it counts for in bounded queues
  node_path path;                    // nodes passed; empty: the origin only
  rare<stream_place> place = {};     // none: an actor sent it
  /// A durable partition has handed it on, and may have recorded something.
  bool acted = false;
  trace_context trace{};
  ask_chain chain{};
};

/// What who asked hears of a refusal behind a partition that has `acted`: it
/// would try again, as if nothing was done.
caf::error after_acting(const caf::error& refusal);
/// The same of the next partition's answer. None: that is no refusal.
caf::error after_acting(const caf::type_erased_tuple& answer);

std::string_view key_of(const caf::mailbox_element& x);

/// What a message that has not travelled counts for in mailboxes beside
/// `element_bytes`: the size of its values from 1 KiB on, else 0.
/// `has_other` is that of `bytes_of_values`.
std::size_t large_payload(const caf::mailbox_element& x,
                          bool* has_other = nullptr);

/// The type of the payload's first element, as people call it.
std::string type_of(caf::actor_system& sys, const caf::mailbox_element& x);

} // namespace troupe
