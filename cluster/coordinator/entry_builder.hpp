#pragma once

#include <optional>
#include <set>

#include <troupe/cluster/coordinator/command_queue.hpp>
#include <troupe/cluster/coordinator/move_traffic.hpp>
#include <troupe/cluster/coordinator/region_loads.hpp>
#include <troupe/cluster/map/pause_after.hpp>

namespace troupe {

/// The next entry of the log, to which each planner adds its commands.
struct entry_builder {
  boot_time now;
  const shard_map& map;
  const raft::configuration& members;
  proposal out;
  std::size_t rows_max;
  std::set<partition_key> touched; // by this entry
  std::size_t unclaimed = 0;       // of new regions, and in wishes of owners
  std::optional<move_traffic> moves = {}; // with those of this entry
  region_loads::by_node given = {};       // weight that it puts on nodes
  std::size_t bytes = 0; // of what has any size: requests, texts
  /// Partitions on their way to each node. Counted once a memory limit matters.
  std::optional<std::map<node_id, std::uint64_t>> arriving = {};

  /// A request that is larger has an entry for itself.
  static constexpr std::size_t bytes_max = 1 << 20;

  bool full() const {
    return touched.size() + unclaimed >= rows_max || bytes >= bytes_max;
  }

  void give(node_id to, const assignment& a) {
    given[to] += a.weight;
    if (arriving)
      ++(*arriving)[to];
  }

  proto::MapCommand& add(command_origin origin = {}) {
    out.origins.push_back(origin);
    return *out.entry.add_commands();
  }

  void add_failures(proto::Failed rows, std::uint32_t quarantine_after) {
    if (rows.rows().empty())
      return;
    rows.set_quarantine_after(quarantine_after);
    *add().mutable_failed() = std::move(rows);
  }

  // Claims a partition for one command of this entry. Null: there is none,
  // another command has it, or there is no room: its turn is in a later entry.
  const assignment* claim(partition_key key) {
    if (full())
      return nullptr;
    auto* a = map.find(key);
    return a && touched.insert(key).second ? a : nullptr;
  }
};

inline void set_row(proto::PartitionRow& row, partition_key key,
                    const assignment& a, node_id node) {
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(a.epoch.value);
  row.set_node(node.value);
}

/// Records who has asked for a command, if that is known.
template <class Command>
void tell_cause(Command& to, const std::string& cause) {
  to.clear_cause();
  if (cause_of(cause) != cause_kind::requested)
    to.set_cause(cause);
}

/// The owner starts again, from what it saved.
inline void add_rollback(proto::Assign& to, partition_key key,
                         const assignment& a) {
  auto& row = *to.add_rows();
  set_row(row, key, a, a.owner);
  row.set_source(a.owner.value);
  row.set_source_epoch(a.epoch.value);
}

} // namespace troupe
