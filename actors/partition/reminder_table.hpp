#pragma once

#include <cstdint>
#include <map>

#include <caf/actor_clock.hpp>
#include <caf/mailbox_element.hpp>

namespace troupe {

class partition_runtime;

/// The delayed messages that requests have made a partition send to itself.
/// Those that are left when its actor ends become dead letters.
///
/// Threads: the partition's.
class reminder_table {
public:
  explicit reminder_table(partition_runtime& self) : self_(self) {}

  void add(caf::actor_clock::time_point due, caf::mailbox_element_ptr message);
  void end();

private:
  void offer(std::uint64_t id);
  void run(std::uint64_t id);

  partition_runtime& self_;
  std::map<std::uint64_t, caf::mailbox_element_ptr> all_;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe
