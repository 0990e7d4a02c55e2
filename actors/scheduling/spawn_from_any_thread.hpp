#pragma once

#include <caf/actor.hpp>
#include <caf/logger.hpp>

namespace troupe {

/// Returns `spawn()`. CAF's `spawn` gives its thread the system's logger, and
/// the system could then not end before that thread, which may be a user's.
template <class Spawn>
caf::actor spawn_from_any_thread(Spawn spawn) {
  bool had_logger = caf::logger::current_logger() != nullptr;
  caf::actor out = spawn();
  if (!had_logger)
    CAF_SET_LOGGER_SYS(nullptr);
  return out;
}

} // namespace troupe
