#pragma once

#include <caf/actor_control_block.hpp>
#include <caf/execution_unit.hpp>

namespace troupe {

/// The context for waking an actor: null unless it belongs to the actor's own
/// system. A system that ends waits only for its own threads, so its actors
/// must not run on others.
inline caf::execution_unit* home_context(const caf::actor_control_block& actor,
                                         caf::execution_unit* context) {
  return context && &context->system() == actor.home_system ? context : nullptr;
}

} // namespace troupe
