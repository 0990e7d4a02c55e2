#include <troupe/cluster/upgrade/old_commands.hpp>

namespace troupe::upgrade {

namespace {

void clear_fields_of_level_2(proto::MapCommand& command) {
  if (command.has_node_up()) {
    command.mutable_node_up()->clear_lease_ms();
    command.mutable_node_up()->clear_margin_ms();
    command.mutable_node_up()->clear_keeps_disk();
  } else if (command.has_set_intent()) {
    command.mutable_set_intent()->clear_incarnation();
  } else if (command.has_configure_region()) {
    command.mutable_configure_region()->clear_roles();
    command.mutable_configure_region()->clear_keep_running();
    command.mutable_configure_region()->clear_overrun();
  }
}

void clear_fields_of_level_13(proto::MapCommand& command) {
  if (command.has_node_up()) {
    command.mutable_node_up()->clear_reserved();
  } else if (command.has_node_left()) {
    command.mutable_node_left()->clear_cause();
  } else if (command.has_configure_region()) {
    command.mutable_configure_region()->clear_wants();
    command.mutable_configure_region()->clear_spill_ms();
    command.mutable_configure_region()->clear_copies_min();
    command.mutable_configure_region()->clear_cause();
  }
}

std::uint32_t level_for(const proto::RegionSettings& region) {
  if (region.entities())
    return 14;
  return region.durability() != 0 || !region.wants().empty() ? 13 : 1;
}

} // namespace

old_command read_old_command(std::uint32_t level, proto::MapCommand command) {
  if (level < level_for(command.announce_region().settings()))
    return {};
  if (level < 2)
    clear_fields_of_level_2(command);
  if (level < 13)
    clear_fields_of_level_13(command);
  return {std::move(command),
          {.compares_all_options = level < 2,
           .omits_unsaved_cause = level < 14,
           .lacks_aborts = level < 15,
           .starts_unhosted = true}};
}

} // namespace troupe::upgrade
