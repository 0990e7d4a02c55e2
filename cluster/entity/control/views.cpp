// Reports and changes a partition's indexes, mirrors and migrations.
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>

namespace troupe::entities {

// Returns the number of rows that it has skipped.
static std::uint64_t command_mirror(host_parts& host,
                                    const proto::ViewCommand& command) {
  for (auto& [id, one] : host.data.views().all())
    if (one.is_mirror() && one.name() == command.view().name()
        && !command.is_trial())
      return host.mirrors.obey(one, command);
  return 0;
}

// The report of a change has only the views of that name.
control_reply change_views(host_parts& host, const batch_item& call) {
  auto command = request_of<proto::ViewCommand>(call);
  if (!command || !proto::ViewCommand::Action_IsValid(command->action()))
    return unknown_command;
  if (command->modulus() > host.splits.modulus())
    return is_being_split;
  if (proto::ViewReport report; command->modulus() < host.splits.modulus()) {
    report.set_is_split(true);
    return report;
  }
  std::uint64_t skipped = 0;
  if (command->action() >= command->ACTION_SKIP)
    skipped = command_mirror(host, *command);
  else if (command->action() != command->ACTION_UNSPECIFIED)
    if (auto why = host.views.obey(*command))
      return {why.code, why.detail};
  auto report = report_views(host.context, command->view().name());
  for (auto& one : *report.mutable_views())
    if (one.kind() == proto::ViewDefinition::KIND_MIRROR)
      one.set_skipped(skipped);
  return report;
}

control_reply read_views(host_parts& host, const batch_item& call) {
  auto command = request_of<proto::ViewCommand>(call);
  if (!command || command->action() != command->ACTION_UNSPECIFIED)
    return unknown_command;
  return change_views(host, call);
}

} // namespace troupe::entities
