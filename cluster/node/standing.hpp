#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include <troupe/cluster/node/node_core.hpp>

/// What a node that goes reads from its map: who else is there, and what is
/// left to be given away or saved.
namespace troupe::standing {

template <class Pred>
bool any_beside(const node_core& core, Pred pred) {
  auto& nodes = core.map().nodes();
  return std::any_of(nodes.begin(), nodes.end(), [&](auto& kv) {
    return kv.first != core.config().self && pred(kv.second);
  });
}

/// Of those that are up.
template <class Pred>
bool any_other(const node_core& core, Pred pred) {
  return any_beside(core, [&](auto& node) {
    return node.liveness == liveness::up && pred(node);
  });
}

/// Some other node is about to restart, or away for it: until the leader gives
/// it up, it is expected to take partitions again, and to vote.
template <class Pred>
bool any_returns(const node_core& core, Pred pred) {
  return any_beside(core, [&](auto& node) {
    return node.intent == intent::restart && !core.stopped().has(node)
           && pred(node);
  });
}

bool any_returns(const node_core& core);

bool is_alone(const node_core& core);

/// Nothing more is to come from nodes that are drained, whether they are to end
/// or not.
bool others_are_empty(const node_core& core);

bool leads(const node_core& core);

bool votes(const node_core& core);

/// How much of what the map gives to this node is not on its disk: what runs
/// here, what found no room, and what would start here after it has gone.
std::uint32_t unsaved(const node_core& core);

bool is_saved(const node_core& core);

/// Some of that is not durable.
bool has_unsaved_memory(const node_core& core);

/// Who was stopped matters only while its vote is needed to save something.
bool is_last(const node_core& core);

/// With a state in memory: it has to stop there, and then here.
bool any_comes(const node_core& core);

/// A partition that was handed over has not begun. It may need this disk for
/// its first row, or this vote: that is so when all restart at once.
bool any_is_handed_over(const node_core& core);

/// But for those that wait on this disk until the node is back, if all that ran
/// here `is_saved`.
std::uint32_t owned(const node_core& core, const region_record& region,
                    bool saved);

/// Restarts have taken the majority along, and states in memory cannot be saved
/// before they bring it back.
bool awaits_majority(boot_time now, const node_core& core);

std::uint32_t last_copies(const node_core& core);

/// The first partition here that another node could take, now or when it is
/// back, or its copy; until it runs it.
std::optional<partition_id> first_movable(const node_core& core,
                                          const region_record& region,
                                          partition_id from, bool saved);

/// The map would not refuse the wish to leave: there is something to give away,
/// and who takes it.
bool may_leave(const node_core& core);

bool is_gone(const node_core& core);

/// Whether the voters that stay are enough. A node alone takes nothing away.
bool quorum_without(const node_core& core);

} // namespace troupe::standing
