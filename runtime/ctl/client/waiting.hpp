#pragma once

#include <troupe/runtime/ctl/client/session.hpp>

#include <map>
#include <string>
#include <utility>

namespace troupe::ctl {

/// With its partitions.
json read_region(session& with, const std::string& name);

/// The epochs of all partitions, by region and number: what to compare with.
using epoch_table =
    std::map<std::pair<std::string, std::uint64_t>, std::uint64_t>;

epoch_table read_epochs(session& with);

/// Waits until each move of a plan is done.
///
/// Out:    progress, whenever it changes.
/// Errors: throws `failure`: refused when a move ended elsewhere or the node
///         that was to give died before, deadline when the time to wait is
///         over; the moves go on then.
void wait_for_moves(session& with, const json& moves,
                    const epoch_table& before);

/// The same for partitions without an owner: until they run, anywhere.
void wait_for_starts(session& with, const json& moves,
                     const epoch_table& before);

/// What the map says of the newest node of a name; null if there is none.
json read_node(session& with, const std::string& name);

/// How many partitions it owns, of all regions.
std::uint64_t partitions_of(const json& node);

/// Waits until a node owns nothing.
///
/// Out:    what is left, and how fast it goes.
/// Errors: throws `failure`: refused when the drain was taken back or the node
///         died before, deadline when the time to wait is over; the drain goes
///         on then.
void wait_for_drain(session& with, const std::string& node);

/// Waits until a node that was drained is up, and has what the plan gives it.
///
/// Out:    how many partitions it owns.
/// Errors: throws `failure`: refused when the node died, deadline.
void wait_for_undrain(session& with, const std::string& node);

/// Waits until the region has finished growing. The timeout applies to each
/// split.
void wait_for_splits(session& with, const std::string& region);

/// A node before its restart: what is to be there again afterwards.
struct restart_plan {
  std::string life; // that is to end
  json partitions;  // as moves from the node to itself
};

restart_plan plan_restart(session& with, const std::string& node);

/// Waits until a node has stopped, is back, and runs its partitions again. Goes
/// on while no node answers: the only one that is known may be that one.
///
/// Out:    what it waits for, and how many partitions are back.
/// Errors: throws `failure`: refused when the restart was taken back or given
///         up, or partitions failed there or went elsewhere; deadline.
void wait_for_restart(session& with, const std::string& node,
                      const restart_plan& before);

/// Waits until the node that is asked has the map of this version. Returns the
/// map's level.
///
/// Errors: throws `failure`, deadline.
std::string wait_for_version(session& with, std::uint64_t map_version);

/// Waits until a node that was forgotten is no member of the group any more.
///
/// Errors: throws `failure`: refused when it is back, deadline.
void wait_for_leave(session& with, const std::string& node,
                    const std::string& id);
/// Waits until a node has drained, stopped and lost its vote.
///
/// Errors: throws `failure`: refused if the removal was cancelled or the node
///         has the last copy of a partition; deadline.
void wait_for_removal(session& with, const std::string& node,
                      const std::string& id);

/// Of the node that has this name now; empty: there is none.
std::string id_of(session& with, const std::string& node);

} // namespace troupe::ctl
