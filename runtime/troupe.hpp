#pragma once

/// All that a program needs: a node, its regions, partition actors, and
/// protobuf messages as messages of actors.

#include <troupe/actors/caf_version.hpp> // first, for its error message

// Programs that were written earlier found these here too.
#include <array>
#include <mutex>
#include <set>
#include <shared_mutex>

#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/map/event_kind.hpp>
#include <troupe/runtime/node.hpp>
#include <troupe/runtime/program.hpp>
#include <troupe/runtime/region.hpp>

namespace troupe {

/// A complete `main` for one region of partition actors; see program.hpp.
template <detail::partition_function F>
int run(int argc, char** argv, const std::string& region, F f,
        const region_options& options = {}) {
  return run(argc, argv, [&](program& app) {
    app.node().spawn_region(region, std::move(f), options);
  });
}

} // namespace troupe
