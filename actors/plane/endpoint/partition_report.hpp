#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <troupe/cluster/handoff/partition_state.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// What became of a partition's actor: for the coordinator.
struct partition_report {
  enum class kind {
    started,
    stopped, // with what it saved; without: it was killed
    failed,
    refused,     // the same, and no actor of this program could start
    loaded,      // ahead of its time
    behind,      // ready ahead of its time, and without all that the disk has
    unsaved,     // it stays with its actor, which tries again; after each time
    waits,       // to stop, for an outlet; again and again
    split_ready, // the split of its entities may advance; repeated
    prepared,    // to stop; with a `why`, that handler still waits
  };
  kind what{};
  partition_key key;
  troupe::epoch epoch;
  std::optional<partition_state> state = {};
  std::string why = {};      // behind: only if it has thrown
  std::uint64_t actor = 0;   // behind, failed: its id; a standby has no epoch
  int put_off = 0;           // failed: so often, by who gets it
  region_growth growth = {}; // split_ready: as the actor has seen it
  log_index version = {};    // prepared: of the request
};

} // namespace troupe
