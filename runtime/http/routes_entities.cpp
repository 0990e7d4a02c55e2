// Listing, inspecting and repairing entities.
#include <troupe/cluster/entity/limits.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/proto_json.hpp>
#include <troupe/runtime/http/redaction.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/to_json.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;
using entity_view = json (*)(const std::string& reply);

milliseconds refuse_entity_call(const respond& done, const api_error& error) {
  done(to_answer(error));
  return {};
}

milliseconds ask_host(api_call& call, std::string key,
                      const google::protobuf::Message& request,
                      const respond& done, entity_view view) {
  auto timeout = call.limits.message_timeout;
  call.backend.control_entity(
      {call.args[0], std::move(key), type_name_of(request),
       request.SerializeAsString(), send_mode::ask, timeout},
      redacting<send_reply>(call, [done, view](result<send_reply> reply) {
        done(reply ? api_answer{200, to_line(view(reply->payload))}
                   : to_answer(reply.error()));
      }));
  return timeout;
}

milliseconds ask_entity(api_call& call,
                        const google::protobuf::Message& request,
                        const respond& done, entity_view view) {
  auto key = call.query.find("key");
  if (key == call.query.end())
    return refuse_entity_call(
        done,
        {api_errc::malformed, "the entity's key is missing", "add ?key="});
  return ask_host(call, key->second, request, done, view);
}

json empty_view(const std::string&) {
  return json::object();
}

json page_view(const std::string& reply) {
  proto::EntityPage page;
  std::ignore = page.ParseFromString(reply);
  auto keys = json::array();
  for (auto& key : page.keys())
    keys.push_back(key);
  return {{"keys", std::move(keys)}, {"next", name_json(page.next())}};
}

json with_message(json out, const proto::EntityDetails::Item& item) {
  auto [text, remark] = proto_to_json(item.type(), item.payload());
  out["type"] = item.type();
  out["message"] = text ? json::parse(*text) : json{};
  if (!remark.empty())
    out["detail"] = remark;
  return out;
}

json details_view(const std::string& reply) {
  proto::EntityDetails details;
  std::ignore = details.ParseFromString(reply);
  auto timers = json::array(), parked = json::array(), effects = json::array();
  for (auto& one : details.timers())
    timers.push_back(with_message({{"name", one.name()},
                                   {"due_ms", one.due_ms()},
                                   {"period_ms", one.period_ms()}},
                                  one));
  for (auto& one : details.parked())
    parked.push_back(with_message(
        {{"number", one.number()}, {"timer", name_json(one.name())}}, one));
  for (auto& one : details.effects())
    effects.push_back(with_message({{"id", one.name()}}, one));
  auto maps = json::array();
  for (auto& one : details.maps())
    maps.push_back(
        {{"name", one.name()}, {"type", one.type()}, {"size", one.number()}});
  return {{"stored", details.stored()},
          {"state", with_message(json::object(), details.state())},
          {"maps", std::move(maps)},
          {"timers", std::move(timers)},
          {"effects", std::move(effects)},
          {"parked", std::move(parked)},
          {"parked_count", details.parked_count()},
          {"attempts", details.attempts()},
          {"last_error", name_json(details.error())}};
}

milliseconds get_entities(api_call& call, respond done) {
  call.query.emplace("limit", std::to_string(entities::page_keys_max));
  call.query.emplace("parked", "false");
  auto limit = parse_number("limit", call.query["limit"]);
  auto parked = parse_flag("parked", call.query["parked"]);
  if (!limit || !parked)
    return refuse_entity_call(done, limit ? parked.error() : limit.error());
  proto::ScanEntities request;
  request.set_prefix(call.query["prefix"]);
  request.set_from(call.query["cursor"]);
  request.set_limit(
      std::clamp<std::uint64_t>(*limit, 1, entities::page_keys_max));
  request.set_parked(*parked);
  return ask_host(call, {}, request, done, page_view);
}

milliseconds get_entity(api_call& call, respond done) {
  return ask_entity(call, proto::InspectEntity{}, done, details_view);
}

milliseconds post_entity_retry(api_call& call, respond done) {
  return ask_entity(call, proto::RetryParked{}, done, empty_view);
}

milliseconds post_entity_skip(api_call& call, respond done) {
  auto& id = call.query["id"];
  if (id.empty())
    return refuse_entity_call(
        done, {api_errc::malformed, "'id' is missing",
               "give the number of a parked message, or the id of an effect"});
  proto::RetryParked request;
  if (auto number = parse_number("id", id); number && *number > 0)
    request.set_skip(*number);
  else
    request.set_skip_id(id);
  return ask_entity(call, request, done, empty_view);
}

milliseconds post_entity_erase(api_call& call, respond done) {
  return ask_entity(call, proto::EraseEntity{}, done, empty_view);
}

} // namespace

std::span<const route> entity_routes() {
  static const route table[] = {
      {"GET",
       "/v1/regions/{region}/entities",
       role::data,
       {"prefix", "cursor", "limit", "parked"},
       get_entities,
       {"listEntities", "One page of the keys of an entity region.", "", 200,
        "EntityPage"}},
      {"GET",
       "/v1/regions/{region}/entity",
       role::data,
       {"key"},
       get_entity,
       {"getEntity",
        "An entity's state, timers, unfinished effects and parked messages.",
        "", 200, "Entity"}},
      {"POST",
       "/v1/regions/{region}/entity/retry",
       role::operate,
       {"key"},
       post_entity_retry,
       {"retryParked", "Retries an entity's parked messages now.", "", 200,
        "Empty"}},
      {"POST",
       "/v1/regions/{region}/entity/skip",
       role::operate,
       {"key", "id"},
       post_entity_skip,
       {"skipParked", "Discards one parked message or unfinished effect.", "",
        200, "Empty"}},
      {"POST",
       "/v1/regions/{region}/entity/erase",
       role::admin,
       {"key"},
       post_entity_erase,
       {"eraseEntity", "Deletes an entity's state, maps and timers.", "", 200,
        "Empty"}},
  };
  return table;
}

} // namespace troupe::http
