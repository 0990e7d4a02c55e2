#pragma once

#include <string>

#include <troupe/actors/plane/endpoint/region_context.hpp>

/// Refuses an actor that would lose its state, unless its program has said that
/// it may.
namespace troupe {

/// What an actor has registered by the end of its `on_start`.
struct actor_hooks {
  bool saves = false;
  bool loads = false;
  bool has_events = false;
};

/// For any actor that has a state or timers. Empty: nothing is wrong.
std::string why_state_is_unsafe(const region_context& region);
/// The same for an actor that starts, whether it has a state or not.
std::string why_actor_is_refused(const region_context& region, actor_hooks has);

} // namespace troupe
