#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <caf/actor_control_block.hpp>

#include <troupe/cluster/ids.hpp>

namespace troupe {

struct slot;

/// The stream that has carried a request.
struct sent_on {
  const slot* at = nullptr; // null: none
  node_id owner{};
  incarnation owner_started{};
  troupe::epoch epoch{};
};

/// A table of open requests whose tickets travel as their numbers, so that they
/// need no entry in a slot. The table knows their streams until it is told to
/// forget them. [INV-STREAM-8]
///
/// Threads: any, also under the lock of a slot.
class sent_tickets {
public:
  /// The sender of all its requests, which gets their responses.
  const caf::strong_actor_ptr& address() const { return address_; }
  /// False: the request has ended, or its stream is forgotten already.
  virtual bool forget_stream(std::uint64_t ticket) = 0;
  /// Returns the tickets of the selected streams, the oldest first.
  virtual std::vector<std::uint64_t>
  forget_streams(const std::function<bool(const sent_on&)>& which) = 0;

protected:
  ~sent_tickets() = default;

  caf::strong_actor_ptr address_;
};

} // namespace troupe
