#pragma once

#include <map>
#include <string>

#include <caf/actor_control_block.hpp>
#include <caf/message_priority.hpp>

#include <troupe/actors/partition/moving_records.hpp>

namespace troupe {

/// The actors that a partition monitors. The monitors of addresses and of
/// senders move with the partition, and all others end with its actor.
///
/// Threads: the partition's.
class monitor_table {
public:
  monitor_table(partition_runtime& self, moving_records& records)
      : self_(self), records_(records) {}

  void add(const caf::strong_actor_ptr& whom, caf::message_priority priority);
  void remove(caf::actor_addr whom);
  /// For a `down_msg`. The result keeps a proxy alive, so that a handler can
  /// still ask for its address.
  caf::strong_actor_ptr forget(const caf::actor_addr& whom);
  /// Monitors the stored addresses that `on_start` has left out.
  void resume();
  void end();

private:
  struct entry {
    caf::weak_actor_ptr actor;
    caf::strong_actor_ptr proxy; // null if it is a local actor
    std::string name;            // empty: it does not move
  };

  std::string name_of(const caf::strong_actor_ptr& whom) const;

  partition_runtime& self_;
  moving_records& records_;
  std::map<const caf::actor_control_block*, entry> all_;
  std::map<std::string, const caf::actor_control_block*> moving_; // by name
};

} // namespace troupe
