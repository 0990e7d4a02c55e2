#pragma once

#include <caf/actor.hpp>

#include <troupe/actors/partition/partition_context.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>

namespace troupe::entities {

class entity_runtime;

/// Spawns the partition actor that runs one `host`.
caf::actor spawn_entity_partition(caf::actor_system& system,
                                  partition_context context,
                                  const entity_type& type,
                                  entity_runtime& runtime);

} // namespace troupe::entities
