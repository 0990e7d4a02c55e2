#pragma once

#include <cstdint>
#include <vector>

#include <troupe/cluster/turn/turn_table.hpp>

namespace troupe {

class partition_runtime;

/// Tells routers about the keys that fill a partition's turns, and the node
/// about the keys that are blocked.
///
/// Invariants: [INV-TURN-6] in cluster/turn/README.md.
/// Threads:    the partition's.
class turn_reports {
public:
  turn_reports(partition_runtime& self, const turn_table& table)
      : self_(self), table_(table) {}

  /// At the last survey, some router needed its reserve.
  bool is_crowded() const { return crowded_routers_ > 0; }
  /// Another one needs it now.
  bool has_become_crowded() const { return count_crowded() > crowded_routers_; }
  /// No further request of this router may wait.
  bool is_full(node_id router) const;
  /// Reads all keys.
  void survey(boot_time now);

private:
  sender_limit limit_of(node_id router) const;
  std::size_t count_crowded() const;
  void grant_reserve(node_id router);

  partition_runtime& self_;
  const turn_table& table_;
  std::size_t crowded_routers_ = 0;
};

} // namespace troupe
