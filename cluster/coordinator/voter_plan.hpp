#pragma once

#include <optional>
#include <set>
#include <vector>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// The next single change that brings the raft group nearer to what it should
/// be: every node a member; 3 voters, 5 from 5 nodes on that may vote. That is
/// who keeps a disk and, once there are regions, hosts one: who only sends to
/// them comes and goes. Voters are spread over the values of the label `zone`.
/// No voter is let go whose vote is missed: those that are down lose theirs
/// first.
///
/// In:   `caught_up`: members whose logs are near the leader's; `leaving`:
///       nodes that have given everything away and wait to be let go;
///       `silent`: voters that are suspected: nobody goes who would leave it
///       to them.
///       `settled`: nodes have had the time to say what they host.
///       `expected`: nodes that are down, and may soon return. Five voters do
///       not shrink to three for their sake. [INV-COORD-15]
/// Out:  nothing if the group is as it should be, or if the one change left
///       would remove the leader itself: it must hand over first.
std::optional<raft::member_change>
next_member_change(const shard_map& map, const raft::configuration& members,
                   node_id leader, const std::set<node_id>& caught_up,
                   const std::set<node_id>& leaving,
                   const std::set<node_id>& silent = {}, bool settled = true,
                   const std::set<node_id>& expected = {});

/// If such a voter leaves, it loses its vote only when a fourth one has one.
bool is_one_of_three(const raft::configuration& members, node_id id);

/// Whether a voter that stops keeps its vote. One of three does if nobody can
/// take its place: with two voters left, the loss of one disk would end the
/// cluster. So does the only one, while there are other members. Who is gone
/// for good is forgotten by command.
bool keeps_vote(const shard_map& map, const raft::configuration& members,
                node_id id, const std::set<node_id>& leaving, bool settled);

/// Whether a voter is up and stays, but should have no vote, and there are
/// enough others. If it leads, it hands over: no leader takes its own vote.
bool is_one_too_many(const shard_map& map, const raft::configuration& members,
                     node_id id, const std::set<node_id>& leaving,
                     bool settled);

/// The learners that may vote, if fewer voters may than there should be.
std::vector<node_id> awaited_voters(const shard_map& map,
                                    const raft::configuration& members);

/// Whether the voters that are up can decide without this one.
bool majority_without(const shard_map& map, const raft::configuration& members,
                      node_id id);

} // namespace troupe
