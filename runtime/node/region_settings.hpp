#pragma once

#include <string>

#include <troupe/actors/coordinator/coordinator_actor.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/region.hpp>

namespace troupe {

/// What of a region's options all nodes have to agree on. The failure names
/// what cannot be read; the rest is in `to` all the same.
failure read_settings(const std::string& name, const region_options& from,
                      region_settings& to);

/// The same with what concerns this node alone, but for its threads. Without
/// `make` the node only sends to the region.
failure read_region(const std::string& name, const region_options& from,
                    partition_factory make, hosted_region& to);

/// Why this program may not create the region.
failure check_creation(const hosted_region& region);

/// Why no node can host a region with these settings. `is_own_strategy`: the
/// program has added the one that they name.
failure check_settings(const region_settings& what, bool is_own_strategy);

} // namespace troupe
