#include <troupe/actors/partition/state_rules.hpp>

namespace troupe {

std::string why_state_is_unsafe(const region_context& region) {
  if (region.state.is_disposable)
    return {};
  if (region.lacks_durability)
    return "its actor has a state or timers, but the region has no durability: "
           "add `.durability = troupe::durability::none` to its options if a "
           "crash may lose them; a durable region needs another name, or "
           "troupectl delete-region first";
  return {};
}

std::string why_actor_is_refused(const region_context& region,
                                 actor_hooks has) {
  constexpr auto or_dispose = "; or add `.disposable = true` to the region's "
                              "options if every move may lose the state";
  bool has_state = region.state.has_state || has.has_events || has.saves;
  if (region.state.is_disposable || !has_state)
    return {};
  if (region.durable && !has.has_events)
    return std::string{"the region is durable, but its actor has no events, so "
                       "no change of its state is stored: derive from "
                       "troupe::durable_partition, or use on_event and persist"}
           + or_dispose;
  if (!region.durable && !(has.saves && has.loads))
    return std::string{"the state of its actor cannot be saved: use a protobuf "
                       "message, or register on_save and on_load"}
           + or_dispose;
  return why_state_is_unsafe(region);
}

} // namespace troupe
