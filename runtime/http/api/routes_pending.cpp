// Surveying, pausing and dropping the pending work of entities.
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/entity/format/limits.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/api/entity_control.hpp>
#include <troupe/runtime/http/api/job_view.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/management/entities.hpp>

namespace troupe::http {

namespace {

using proto::PendingCommand;

std::string kind_name(proto::PendingKind kind) {
  auto i = static_cast<std::size_t>(kind) - 1;
  return std::string{i < std::size(pending_kinds) ? pending_kinds[i] : ""};
}

// An empty value, as from an unset shell variable, must not select everything.
result<proto::PendingFilter> parse_filter(const api_call& call,
                                          PendingCommand::Action action) {
  proto::PendingFilter out;
  if (call.query.contains("kind") || action == PendingCommand::ACTION_DROP) {
    std::string name{call.param("kind", "")};
    auto* found = std::ranges::find(pending_kinds, name);
    if (found == std::end(pending_kinds))
      return api_error{api_errc::malformed,
                       name.empty() ? "'kind' is missing"
                                    : "'" + name + "' is not a kind of work",
                       "use messages, unsent, effects or timers"};
    out.set_kind(static_cast<proto::PendingKind>(found - pending_kinds + 1));
  }
  if (call.param("type", "all").empty())
    return api_error{api_errc::malformed, "'type' is empty",
                     "omit it to select all types"};
  for (std::string name : {"type", "key"})
    if (call.param(name.c_str(), "").size() > entities::key_bytes_max)
      return api_error{api_errc::malformed, "'" + name + "' is too long",
                       "the limit is " + std::to_string(entities::key_bytes_max)
                           + " bytes"};
  out.set_type(std::string{call.param("type", "")});
  auto message_type =
      out.type().substr(out.type().starts_with(entities::presence_prefix)
                            ? entities::presence_prefix.size()
                            : 0);
  if (action == PendingCommand::ACTION_PAUSE && !out.type().empty())
    if (auto error = check_protobuf(message_type, {});
        error && error->code == api_errc::unknown_type)
      return *error;
  if (call.query.contains("key"))
    out.set_key(call.query.at("key"));
  return out;
}

std::optional<std::string> key_in(const proto::PendingFilter& filter) {
  return filter.has_key() ? std::optional{filter.key()} : std::nullopt;
}

pending_group group_view(const proto::PendingGroup& x,
                         std::optional<std::string> key = {}) {
  return {kind_name(x.kind()),
          x.type(),
          std::move(key),
          x.count(),
          x.bytes(),
          x.oldest_ms(),
          x.not_due(),
          x.jobs(),
          x.unjournalled_jobs(),
          x.calls_in_transit(),
          x.spared_undos()};
}

pending_page pending_view(const caller& who, const send_reply& reply) {
  proto::EntityPage page;
  std::ignore = page.ParseFromString(reply.payload);
  pending_page out{.next = page.next()};
  for (auto& x : page.pending().groups())
    out.groups.push_back(group_view(x));
  for (auto& x : page.pending().largest())
    out.largest.push_back(group_view(x, x.key()));
  for (auto& x : page.pending().pauses())
    out.pauses.push_back(
        {kind_name(x.kind()), x.type(), key_in(x), false, x.is_partial()});
  for (auto partition : page.pending().missed())
    out.missed = partition;
  for (auto& x : page.pending().jobs())
    out.jobs.push_back(job_view_of(who, x));
  for (auto& x : page.pending().contended())
    out.contended.push_back({x.key(), x.waited_ms()});
  return out;
}

pending_page without_data(pending_page page,
                          const std::optional<std::string>& known_key) {
  for (auto& pause : page.pauses)
    if (pause.key && pause.key != known_key) {
      pause.key.reset();
      pause.key_hidden = true;
    }
  return {.pauses = std::move(page.pauses),
          .missed = page.missed,
          .next = std::move(page.next)};
}

template <PendingCommand::Action Action>
pending run_pending(api_call& call, callback<pending_page> done) {
  auto filter = parse_filter(call, Action);
  if (!filter)
    return filter.error();
  proto::ScanEntities request;
  request.set_from(call.query["cursor"]);
  request.mutable_pending()->set_action(Action);
  *request.mutable_pending()->mutable_filter() = *filter;
  auto view = [who = call.who,
               sees_data = call.who.may(role::data, call.args[0]),
               key = key_in(*filter)](const send_reply& reply) {
    return sees_data ? pending_view(who, reply)
                     : without_data(pending_view(who, reply), key);
  };
  return control_entities(call, std::string{}, request, std::move(done), view);
}

} // namespace

std::vector<route> pending_routes() {
  return {
      route("GET /v1/regions/{region}/pending?cursor&timeout_ms", role::data,
            "surveyPending", run_pending<PendingCommand::ACTION_UNSPECIFIED>,
            "One page of the survey of pending work: totals by kind, the "
            "largest backlogs, the most contended entities and the pauses."),
      route(
          "GET /v1/regions/{region}/pending/count"
          "?kind&type&key&cursor&timeout_ms",
          role::data, "countPending", run_pending<PendingCommand::ACTION_COUNT>,
          "Counts matching pending work by kind and type, one page at a time."),
      route("POST /v1/regions/{region}/pending/pause"
            "?kind&type&key&cursor&timeout_ms",
            role::operate, "pausePending",
            run_pending<PendingCommand::ACTION_PAUSE>,
            "Pauses matching work, one page at a time."),
      route("POST /v1/regions/{region}/pending/resume"
            "?kind&type&key&cursor&timeout_ms",
            role::operate, "resumePending",
            run_pending<PendingCommand::ACTION_RESUME>,
            "Ends the pauses that the filter covers, one page at a time."),
      route("POST /v1/regions/{region}/pending/accept-changes"
            "?kind&type&key&cursor&timeout_ms",
            role::admin, "acceptChangedJobs",
            run_pending<PendingCommand::ACTION_ACCEPT_CHANGES>,
            "Lets matching jobs continue that have stalled because their "
            "payloads or next calls have changed, one page at a time."),
      route("POST /v1/regions/{region}/pending/drop"
            "?kind&type&key&cursor&timeout_ms",
            role::admin, "dropPending",
            run_pending<PendingCommand::ACTION_DROP>,
            "Deletes matching pending work of one kind, one page at a time."),
  };
}

} // namespace troupe::http
