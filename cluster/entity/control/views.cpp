// Reports and changes a partition's indexes, mirrors and migrations.
#include <troupe/cluster/entity/host/control_call.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>

namespace troupe::entities {

// The report of a change has only the views of that name.
control_reply change_views(host_parts& host, const batch_item& call) {
  auto command = request_of<proto::ViewCommand>(call);
  if (!command)
    return unknown_command;
  if (command->modulus() > host.splits.modulus())
    return is_being_split;
  if (proto::ViewReport report; command->modulus() < host.splits.modulus()) {
    report.set_is_split(true);
    return report;
  }
  if (command->action() != command->ACTION_UNSPECIFIED)
    if (auto why = host.views.obey(*command))
      return {why.code, why.detail};
  return report_views(host.data, host.context.now.wall, command->view().name());
}

control_reply read_views(host_parts& host, const batch_item& call) {
  auto command = request_of<proto::ViewCommand>(call);
  if (!command || command->action() != command->ACTION_UNSPECIFIED)
    return unknown_command;
  return change_views(host, call);
}

} // namespace troupe::entities
