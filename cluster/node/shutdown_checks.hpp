#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include <troupe/cluster/node/node_core.hpp>

/// Queries of the map for a graceful shutdown: which other nodes remain, and
/// which partitions must still be moved or saved.
namespace troupe::shutdown_checks {

template <class Pred>
bool any_peer(const node_core& core, Pred pred) {
  auto& nodes = core.map().nodes();
  return std::any_of(nodes.begin(), nodes.end(), [&](auto& kv) {
    return kv.first != core.config().self && pred(kv.second);
  });
}

template <class Pred>
bool any_peer_up(const node_core& core, Pred pred) {
  return any_peer(core, [&](auto& node) {
    return node.liveness == liveness::up && pred(node);
  });
}

/// Another node is restarting or about to. Until the leader stops waiting for
/// it, it is expected to take partitions and vote again.
template <class Pred>
bool any_restarting(const node_core& core, Pred pred) {
  return any_peer(core, [&](auto& node) {
    return node.intent == intent::restart
           && !core.planner().stopped().is_stopped(node) && pred(node);
  });
}

bool any_restarting(const node_core& core);

bool is_alone(const node_core& core);

/// Draining nodes, shutting down or not, will send no more partitions.
bool others_are_drained(const node_core& core);

bool leads(const node_core& core);

bool votes(const node_core& core);

/// Counts the node's partitions that are not saved on its disk: those that run,
/// did not fit on the disk, or are still moving here.
std::uint32_t unsaved(const node_core& core);

bool is_saved(const node_core& core);

bool has_unsaved_memory(const node_core& core);

/// No other node is up or expected back. A stopped node counts only while its
/// vote is needed to save a partition.
bool is_last(const node_core& core);

/// A non-durable partition is moving here. It must stop there, and then here.
bool any_incoming(const node_core& core);

/// A partition that was handed over has not started yet. If all nodes restart
/// at once, it may need this disk for its first log entry, or this node's vote.
bool any_is_handed_over(const node_core& core);

/// Counts the node's partitions. If `saved` (see `is_saved`), excludes those
/// that wait on its disk for its restart.
std::uint32_t owned(const node_core& core, const region_record& region,
                    bool saved);

/// Quorum is lost because nodes are restarting, and in-memory state cannot be
/// saved until they return.
bool awaits_majority(boot_time now, const node_core& core);

std::uint32_t last_replica_count(const node_core& core);

/// The first partition whose ownership or replica another node could take over,
/// now or after its restart. A partition counts until its next owner runs it.
std::optional<partition_id> first_movable(const node_core& core,
                                          const region_record& region,
                                          partition_id from, bool saved);

/// The map would let the node leave: one of its regions has another host.
bool may_leave(const node_core& core);

bool is_gone(const node_core& core);

/// Whether the remaining voters form a quorum. Also true for a single voter.
bool quorum_without(const node_core& core);

} // namespace troupe::shutdown_checks
