// Ends what blocks one entity: a parked message, a failing effect or a hold.
#include <troupe/cluster/entity/host/control_call.hpp>

namespace troupe::entities {

static control_reply retry_parked(host_parts& host, std::string_view key,
                                  std::uint64_t skip) {
  auto& queues = host.data.queues();
  auto inbox = queues.get({std::string{key}});
  auto skipped = queues.item_at(inbox, {{}, skip});
  bool has_jobs = skip == 0 && host.jobs.retry_now(key);
  if (has_jobs && inbox.count == 0)
    return {};
  if (queues.read(inbox, 1).empty() || (skip != 0 && !skipped))
    return {errc::conflict, "the entity has no such parked message"};
  if (skipped)
    host.inboxes.discard(inbox, *skipped);
  inbox.wait_in(line_name(line_kind::ready), host.context.clock);
  queues.save(inbox);
  return {};
}

static control_reply skip_effect(host_parts& host, std::string_view key,
                                 std::string_view id) {
  for (auto& [number, entry] : host.data.window().entries())
    if (entry->is_unqueued_external() && entry->sender == key
        && id_of(host.context.source, *entry) == id) {
      if (host.context.is_numbered(*entry)
          && number <= host.data.split.last_shared)
        return {errc::conflict,
                "a split has copied this message; remove all copies: troupectl "
                "pending REGION --kind effects --key KEY --drop"};
      host.sender.withdraw(number);
      return {};
    }
  auto& queues = host.data.queues();
  for (auto& one :
       queues.list(joined_fields(key, queue_kind::external), {}, SIZE_MAX))
    if (!queues.named(one, id).empty()) {
      queues.each(one, [&](const queue_item& item) {
        if (item.name == id && one.id.to.kind == target_kind::job)
          host.jobs.drop(one, item);
        else if (item.name == id)
          host.sender.discard(one, item);
        return item.name != id;
      });
      queues.save(one);
      return {};
    }
  return {errc::conflict, "the entity has no unfinished effect with this id"};
}

control_reply retry_or_skip(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::RetryParked>(call);
  if (!request)
    return unknown_command;
  return request->skip_id().empty()
             ? retry_parked(host, call.key, request->skip())
             : skip_effect(host, call.key, request->skip_id());
}

control_reply has_committed(host_parts& host, const batch_item& call) {
  return {errc::none, host.data.commits().has(call.payload) ? "yes" : ""};
}

control_reply resolve_hold(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ResolveHold>(call);
  if (!request)
    return unknown_command;
  open_step step{host.data, call.key, request->transaction()};
  if (!step)
    return {errc::conflict, "this transaction does not hold the entity"};
  auto what = request->commits() ? decision::commit : decision::abort;
  if (auto earlier = step.record.decided;
      earlier != decision::none && earlier != what)
    return {errc::conflict,
            "the opposite was decided before, and may be taking effect"};
  proto::DecisionStored reply;
  if (request->is_trial() && host.data.has(capability::commit_history)) {
    reply.mutable_last_region()->assign(step.plan.steps.back().region);
    reply.mutable_last_key()->assign(step.plan.steps.back().key);
    return reply;
  }
  if (!host.decisions.decide(step, what))
    reply.set_obstacle(host.steps.check_later_steps(step.plan).detail);
  return reply;
}

} // namespace troupe::entities
