#include <troupe/runtime/node/region_settings.hpp>

#include <algorithm>

#include <troupe/cluster/placement/strategy.hpp>

namespace troupe {

// The others want what no node has.
static failure read_only(const ordinal& what, region_settings& to) {
  auto number = what.number();
  auto all = std::to_string(to.partitions);
  if (!number || *number >= to.partitions)
    return {errc::invalid_setting,
            (number ? "there is no partition " + std::to_string(*number)
                          + " among " + all
                    : "this process has no partition index")
                + (what.looked_at().empty() ? "" : ": " + what.looked_at()),
            "set PARTITION_INDEX to a number below " + all};
  if (!to.wants.empty())
    return {errc::invalid_setting, "`only` and `wants` exclude each other",
            "set only one of them"};
  std::string label{wished_elsewhere};
  if (*number > 0)
    to.wants.push_back({{0, *number - 1}, label});
  if (*number + 1 < to.partitions)
    to.wants.push_back({{*number + 1, to.partitions - 1}, label});
  to.spill = never_spills;
  return {};
}

failure read_settings(const std::string& name, const region_options& from,
                      region_settings& to) {
  to.name = name;
  to.partitions = from.partitions;
  to.strategy = from.strategy;
  to.strategy_options = from.strategy_options;
  to.roles = from.roles;
  std::sort(to.roles.begin(), to.roles.end());
  to.keep_running = from.keep_running;
  to.overrun = from.overrun;
  to.durability = from.durability.value_or(
      from.actor.is_durable ? durability::replicated : durability::none);
  if (from.actor.is_durable && !to.durable())
    return {errc::invalid_setting, "a durable_partition needs a durable region",
            "leave out `durability`, or derive from typed_partition"};
  if (auto why = read_wishes(from.wants, to.wants))
    return why;
  if (auto why = wishes_beyond(to.wants, to.partitions))
    return why;
  if (from.spill < from.spill.zero() || !read_spill(spill_text(from.spill)))
    return {errc::invalid_setting, "a spill of " + spill_text(from.spill),
            "use 0 to 365 days, or region_options::never"};
  to.spill = from.spill;
  if (from.copies_min < 1 || from.copies_min > region_settings::copies)
    return {errc::invalid_setting,
            "a copies_min of " + std::to_string(from.copies_min),
            "use 1, 2 or 3"};
  to.copies_min = from.copies_min;
  to.entities = from.entities_grow_to.has_value();
  to.grows_to = std::min(from.entities_grow_to.value_or(0), partitions_max);
  return from.only ? read_only(*from.only, to) : failure{};
}

failure read_region(const std::string& name, const region_options& from,
                    partition_factory make, hosted_region& to) {
  auto flaw = read_settings(name, from, to.settings);
  to.hosts = static_cast<bool>(make);
  to.make = std::move(make);
  to.on_exception = from.on_exception;
  to.standby = from.standby;
  to.api = from.api;
  bool keeps =
      !from.disposable && (from.actor.has_state || from.actor.has_timers);
  bool is_stated =
      from.durability || from.actor.is_durable || (from.disposable && to.hosts);
  to.state = {.has_state = from.actor.has_state,
              .is_disposable = from.disposable,
              .choice = is_stated            ? durability_choice::stated
                        : keeps || !to.hosts ? durability_choice::missing
                                             : durability_choice::unstated};
  // An explicit durability also covers the actors that use only hooks.
  to.needs_directory = to.hosts
                       && (to.settings.durable() || keeps
                           || (from.durability && !from.disposable));
  if (from.only && !flaw)
    to.only = from.only->number();
  return flaw;
}

failure check_creation(const hosted_region& region) {
  if (!region.hosts || region.state.choice != durability_choice::missing)
    return {};
  return {
      errc::invalid_setting,
      "its actor has a state or timers, so a new region needs a durability",
      "add `.durability = troupe::durability::none` to its options if a crash "
      "may lose them; to keep them, derive from troupe::durable_partition, "
      "or add `.durability = troupe::durability::replicated`"};
}

failure check_settings(const region_settings& what, bool is_own_strategy) {
  auto invalid = [](std::string detail, std::string hint) {
    return failure{errc::invalid_setting, std::move(detail), std::move(hint)};
  };
  if (what.partitions < 1 || what.partitions > partitions_max)
    return invalid(std::to_string(what.partitions) + " partitions",
                   "use 1 to " + std::to_string(partitions_max));
  if (what.durable() && what.keep_running)
    return invalid("it cannot be durable and keep_running",
                   "a durable region cannot commit events without its cluster: "
                   "choose one of the two");
  if (is_own_strategy)
    return {};
  auto& values = what.strategy_options;
  auto made = make_strategy(what.strategy, {values.begin(), values.end()});
  if (auto* why = std::get_if<placement_refusal>(&made))
    return invalid(why->text, "name a strategy that all nodes have");
  return {};
}

} // namespace troupe
