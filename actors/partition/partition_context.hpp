#pragma once

#include <functional>
#include <string>
#include <utility>

#include <caf/actor.hpp>
#include <caf/intrusive_ptr.hpp>

#include <troupe/actors/plane/endpoint/region_context.hpp>
#include <troupe/cluster/handoff/partition_state.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// What a partition actor is made with: its constructor passes it on.
struct partition_context {
  caf::intrusive_ptr<const region_context> region;
  partition_key key;
  troupe::epoch epoch;
  partition_state state; // what the last owner saved
};

/// Makes a partition's actor. Called by a node's `actor_maker`.
using partition_factory =
    std::function<caf::actor(caf::actor_system&, partition_context)>;

} // namespace troupe
