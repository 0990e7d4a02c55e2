// Reports, counts, drops, pauses and resumes a partition's pending work.
#include <troupe/cluster/entity/control/pending_walk.hpp>
#include <troupe/cluster/entity/host/control_call.hpp>

namespace troupe::entities {

control_reply change_pending(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScanEntities>(call);
  if (!request)
    return unknown_command;
  using command = proto::PendingCommand;
  auto action = request->pending().action();
  auto& filter = request->pending().filter();
  proto::EntityPage page;
  if (request->modulus() > host.splits.modulus())
    return is_being_split;
  if (std::max(filter.key().size(), filter.type().size()) > key_bytes_max)
    return {errc::key_too_long, "the key or type is longer than 1 KiB"};
  if (request->modulus() < host.splits.modulus()) { // [INV-SPLIT-7]
    page.set_is_split(true);
  } else if (action == command::ACTION_COUNT
             || action == command::ACTION_DROP) {
    page = pending_walk{host.context, host.inboxes, host.sender,
                        request->pending()}
               .run(request->from());
  } else if (action == command::ACTION_PAUSE
             || action == command::ACTION_RESUME) {
    if (!host.data.has(capability::pauses))
      return {errc::wrong_state,
              "pauses need map level 15: upgrade all nodes, then run troupectl "
              "upgrade finish"};
    auto next = host.data.pauses();
    if (action == command::ACTION_RESUME)
      next.resume(filter);
    else if ((!filter.has_key() || host.splits.owns(filter.key()))
             && !next.pause(filter))
      return {
          errc::wrong_state,
          "a partition has 64 pauses already: resume some, or pause by type"};
    host.data.set_pauses(std::move(next));
  } else if (auto& found = host.findings.result()) {
    *page.mutable_pending() = found->report;
  }
  *page.mutable_pending()->mutable_pauses() =
      host.data.pauses().stored.filters();
  return page;
}

control_reply read_pending(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScanEntities>(call);
  if (!request
      || request->pending().action() > proto::PendingCommand::ACTION_COUNT)
    return unknown_command;
  return change_pending(host, call);
}

} // namespace troupe::entities
