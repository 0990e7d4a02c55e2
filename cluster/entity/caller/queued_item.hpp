#pragma once

#include <memory>

#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// The outbox of one ownership of a partition, as its node's senders see it.
class message_source {
public:
  virtual ~message_source() = default;
  virtual std::string_view id() const = 0;
  /// Once false, always false: the next owner sends the entries again.
  virtual bool is_open() const = 0;
  virtual void acknowledged(sequence number) = 0;
  /// The receiver is under pressure, or has answered a probe.
  virtual void reported(const outgoing& entry, pressure found) = 0;
};

/// A call or a message that has no final result yet.
struct queued_item {
  std::uint64_t order = 0; // on this node
  std::size_t bytes = 0;   // of a call
  wall_time created{};
  std::chrono::nanoseconds deadline = std::chrono::nanoseconds::max();
  /// A copy was sent whose fate is unknown. [INV-ENTITY-9]
  bool may_have_run = false;
  call request{};
  outgoing_ptr message{};
  std::shared_ptr<message_source> source{};
  /// Of a call. It is raised if later calls overtake it.
  std::uint64_t number = order;
  bool is_read_ahead = false; // so the call does not wait for a read again
};

using queued_item_ptr = std::unique_ptr<queued_item>;

} // namespace troupe::entities
