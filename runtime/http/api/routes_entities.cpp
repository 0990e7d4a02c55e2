// Listing, inspecting and repairing entities.
#include <google/protobuf/wrappers.pb.h>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/api/entity_control.hpp>
#include <troupe/runtime/http/api/job_view.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/management/entities.hpp>

namespace troupe::http {

namespace {

empty_body empty_view(const send_reply&) {
  return {};
}

entity_page page_view(const send_reply& reply) {
  proto::EntityPage page;
  std::ignore = page.ParseFromString(reply.payload);
  entity_page out{{page.keys().begin(), page.keys().end()}, page.next()};
  for (auto partition : page.pending().missed())
    out.missed = partition;
  return out;
}

entity_item item_of(const proto::EntityDetails::Item& item, entity_item out) {
  auto [text, remark] = proto_to_json(item.type(), item.payload());
  out.type = item.type();
  out.message.text = text ? to_text(json::parse(*text)) : "";
  out.detail = remark;
  return out;
}

entity_hold hold_view(const caller& who,
                      const proto::EntityDetails::Hold& hold) {
  entity_hold out{hold.transaction(), hold.age_ms()};
  for (auto& x : hold.entities()) {
    out.entities.push_back({x.region(), x.key()});
    redact(who, x.region(), out.entities.back().key);
  }
  if (hold.has_commits())
    out.decision = decisions[hold.commits()];
  out.obstacle = hold.obstacle();
  out.partial = hold.lacks_entities();
  return out;
}

stored_decision decision_view(const send_reply& reply) {
  proto::DecisionStored stored;
  std::ignore = stored.ParseFromString(reply.payload);
  return {stored.obstacle()};
}

// A saved form that is text shows as text. Both types have one encoding.
entity_item state_of(proto::EntityDetails& details) {
  auto& state = *details.mutable_state();
  if (auto& remark = details.object().remark(); !remark.empty())
    return {.type = state.type(), .detail = remark};
  if (google::protobuf::BytesValue saved;
      details.has_object() && state.type() == type_name_of(saved)
      && saved.ParseFromString(state.payload()) && as_text(saved.value()))
    state.set_type("google.protobuf.StringValue");
  return item_of(state, {});
}

entity_view details_view(const caller& who, const send_reply& reply) {
  proto::EntityDetails details;
  std::ignore = details.ParseFromString(reply.payload);
  entity_view out{.stored = details.stored(),
                  .state = state_of(details),
                  .parked_count = details.parked_count(),
                  .attempts = details.attempts(),
                  .last_error = details.error(),
                  .waiting_count = details.waiting_count(),
                  .unsent_count = details.unsent_count(),
                  .effect_count = details.effect_count(),
                  .receipt_count = details.receipt_count()};
  if (auto& x = details.object(); details.has_object())
    out.object = {x.snapshot_bytes(), x.event_bytes(), x.memory_bytes()};
  if (details.has_hold())
    out.hold = hold_view(who, details.hold());
  for (auto& x : details.receipts())
    out.receipts.push_back(hold_view(who, x));
  for (auto& x : details.maps())
    out.maps.push_back({x.name(), x.type(), x.number()});
  for (auto& x : details.timers())
    out.timers.push_back(item_of(x, {x.name(), x.due_ms(), x.period_ms()}));
  for (auto& x : details.effects()) {
    out.effects.push_back(item_of(x, {.id = x.name()}));
    if (x.type() == entities::job_type)
      out.effects.back().job = job_view_of(who, x);
  }
  for (auto& x : details.parked())
    out.parked.push_back(item_of(x, {.parked = {{x.number(), x.name()}}}));
  return out;
}

pending get_entities(api_call& call, callback<entity_page> done) {
  auto limit = parse_number(
      "limit", call.param("limit", std::to_string(entities::page_keys_max)));
  auto parked = parse_flag("parked", call.param("parked", "false"));
  if (!limit || !parked)
    return limit ? parked.error() : limit.error();
  auto held = parse_flag("held", call.param("held", "false"));
  auto skips =
      parse_flag("skip_unavailable", call.param("skip_unavailable", "false"));
  if (!held || !skips)
    return held ? skips.error() : held.error();
  proto::ScanEntities request;
  request.set_skips_unavailable(*skips);
  request.set_held(*held);
  request.set_prefix(call.query["prefix"]);
  request.set_from(call.query["cursor"]);
  request.set_limit(
      std::clamp<std::uint64_t>(*limit, 1, entities::page_keys_max));
  request.set_parked(*parked);
  return control_entities(call, std::string{}, request, done, page_view);
}

pending get_entity(api_call& call, callback<entity_view> done) {
  return control_entities(call, parse_key(call), proto::InspectEntity{}, done,
                          std::bind_front(details_view, call.who));
}

template <class Request>
pending post_entity(api_call& call, callback<empty_body> done) {
  return control_entities(call, parse_key(call), Request{}, done, empty_view);
}

pending post_entity_skip(api_call& call, callback<empty_body> done) {
  auto& id = call.query["id"];
  if (id.empty())
    return api_error{
        api_errc::malformed, "'id' is missing",
        "give the number of a parked message, or the id of an effect"};
  proto::RetryParked request;
  if (auto number = parse_number("id", id); number && *number > 0)
    request.set_skip(*number);
  else
    request.set_skip_id(id);
  return control_entities(call, parse_key(call), request, done, empty_view);
}

pending post_entity_resolve(api_call& call, callback<stored_decision> done) {
  auto outcome = call.param("outcome", "");
  if (outcome != "commit" && outcome != "abort")
    return api_error{api_errc::malformed, "'outcome' must be commit or abort"};
  proto::ResolveHold request;
  request.set_transaction(call.query["transaction"]);
  request.set_commits(outcome == "commit");
  return control_entities(call, parse_key(call), request, done, decision_view);
}

} // namespace

std::vector<route> entity_routes() {
  return {
      route("GET /v1/regions/{region}/entities"
            "?prefix&cursor&limit&parked&held&skip_unavailable",
            role::data, "listEntities", get_entities,
            "One page of the keys of an entity region."),
      route(
          "GET /v1/regions/{region}/entity?key!", role::data, "getEntity",
          get_entity,
          "An entity's state, timers, unfinished effects and parked messages."),
      route("POST /v1/regions/{region}/entity/retry?key!", role::operate,
            "retryParked", post_entity<proto::RetryParked>,
            "Retries an entity's parked messages and failed jobs now."),
      route("POST /v1/regions/{region}/entity/skip?key!&id", role::operate,
            "skipParked", post_entity_skip,
            "Discards one parked message or unfinished effect."),
      route("POST /v1/regions/{region}/entity/resolve?key!&transaction&outcome",
            role::admin, "resolveTransaction", post_entity_resolve,
            "Stores a decision about an entity's unfinished transaction, which "
            "ends it only if its outcome was lost."),
      route("POST /v1/regions/{region}/entity/erase?key!", role::admin,
            "eraseEntity", post_entity<proto::EraseEntity>,
            "Deletes an entity's state, maps and timers."),
  };
}

} // namespace troupe::http
