// Managing indexes, mirrors and migrations.

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/proto/view.pb.h>
#include <troupe/runtime/http/api/entity_control.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/management/views.hpp>

namespace troupe::http {

namespace {

using proto::ViewCommand;

// The first of `view_states` that applies.
std::string_view state_of(const proto::ViewStatus& x,
                          std::uint32_t partitions) {
  std::array applies{x.dropping() > 0,
                     x.undeclared() > 0,
                     x.paused() > 0,
                     !x.error().empty(),
                     x.building() + x.reloading() > 0,
                     x.complete() < partitions,
                     true};
  return view_states[std::ranges::find(applies, true) - applies.begin()];
}

view_list view_list_of(bool sees_data, const send_reply& reply) {
  proto::ViewReport report;
  std::ignore = report.ParseFromString(reply.payload);
  view_list out{{},
                report.partitions(),
                {report.missed().begin(), report.missed().end()}};
  for (auto& x : report.views()) {
    view_row row{x.name(),
                 std::string{view_kinds[std::clamp<int>(x.kind(), 1, 3) - 1]},
                 std::string{state_of(x, report.partitions())}, x.complete(),
                 x.visited()};
    if (x.kind() == proto::ViewDefinition::KIND_INDEX) {
      row.entries = x.records();
    } else if (x.kind() == proto::ViewDefinition::KIND_MIRROR) {
      row.unsent = x.records();
      row.lag_ms = x.lag_ms();
      row.refused = x.refused();
      for (auto& one : x.refused_rows())
        if (sees_data)
          row.refused_rows.push_back({one.key(), one.error()});
      row.skipped = x.skipped();
      row.stale = x.stale() > 0;
      row.obsolete_below = x.erasure().is_unsupported() && x.reloading() == 0
                               ? x.erasure().below()
                               : 0;
    } else {
      row.rejected = x.rejected();
    }
    row.error = sees_data || x.error().empty() ? x.error() : hidden_text;
    out.views.push_back(std::move(row));
  }
  std::ranges::sort(out.views, {}, &view_row::name);
  std::ranges::sort(out.missed);
  return out;
}

pending send_view_command(api_call& call, ViewCommand command,
                          callback<view_list> done) {
  if (call.args.size() > 1)
    command.mutable_view()->set_name(call.args[1]);
  return control_entities(
      call, std::string{}, command, std::move(done),
      std::bind_front(view_list_of, call.who.may(role::data, call.args[0])));
}

template <ViewCommand::Action Action>
pending command_views(api_call& call, callback<view_list> done) {
  ViewCommand command;
  command.set_action(Action);
  if (call.query.contains("key"))
    command.set_key(call.query.at("key"));
  return send_view_command(call, command, std::move(done));
}

pending post_take_over(api_call& call, callback<view_list> done) {
  ViewCommand command;
  command.set_action(ViewCommand::ACTION_REBUILD);
  command.set_takes_over(true);
  return send_view_command(call, command, std::move(done));
}

pending post_migration(api_call& call, callback<view_list> done) {
  auto& type = call.args[2];
  auto payload = proto_from_json(type, call.body.empty() ? "{}" : call.body);
  auto rate = parse_number("rate", call.param("rate", "0"));
  if (!payload || !rate)
    return payload ? rate.error() : payload.error();
  ViewCommand command;
  command.set_action(ViewCommand::ACTION_MIGRATE);
  if (call.query.contains("rate"))
    command.set_rate(std::min<std::uint64_t>(*rate, UINT32_MAX));
  auto& view = *command.mutable_view();
  view.set_kind(view.KIND_MIGRATION);
  view.set_type(type);
  view.set_payload(canonical_bytes(type, *payload));
  return send_view_command(call, command, std::move(done));
}

} // namespace

std::vector<route> view_routes() {
  return {
      route("GET /v1/regions/{region}/views?timeout_ms", role::read,
            "listViews", command_views<ViewCommand::ACTION_UNSPECIFIED>,
            "The indexes, mirrors and migrations of a region, with their "
            "progress and lag."),
      route("POST /v1/regions/{region}/views/{name}/rebuild?timeout_ms",
            role::operate, "rebuildView",
            command_views<ViewCommand::ACTION_REBUILD>,
            "Builds an index again, or sends all states to a mirror again."),
      route("POST /v1/regions/{region}/views/{name}/take-over?timeout_ms",
            role::admin, "takeOverMirror", post_take_over,
            "Rebuilds a mirror, and replaces the rows of any other mirror or "
            "cluster in its destination."),
      route("POST /v1/regions/{region}/views/{name}/retry?timeout_ms",
            role::operate, "retryMirrorRows",
            command_views<ViewCommand::ACTION_RETRY>,
            "Sends the rows that a mirror's destination has refused again."),
      route("POST /v1/regions/{region}/views/{name}/skip?key&timeout_ms",
            role::admin, "skipMirrorRows",
            command_views<ViewCommand::ACTION_SKIP>,
            "Gives up a mirror's unsent row, or up to 1,000 refused rows of "
            "each partition, until their entities change."),
      route("POST /v1/regions/{region}/views/{name}/drop?timeout_ms",
            role::admin, "dropView", command_views<ViewCommand::ACTION_DROP>,
            "Removes a migration, or an index or mirror that the program no "
            "longer declares."),
      route("POST /v1/regions/{region}/views/{name}/migrate/{type}"
            "?rate&timeout_ms",
            role::admin, "migrateEntities", post_migration,
            "Starts sending the body, as a message of this type, to every "
            "stored entity. Repeating it only changes the rate.")
          .takes({"application/json"}),
  };
}

} // namespace troupe::http
