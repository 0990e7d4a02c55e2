// For programs outside the cluster: the client protocol, watches and schemas.
#include <troupe/runtime/http/openapi.hpp>
#include <troupe/runtime/http/route.hpp>
#include <troupe/runtime/http/schema.hpp>

namespace troupe::http {

namespace {

using std::chrono::milliseconds;

result<v1::Welcome> welcome_of(api_call& call) {
  auto* node = call.backend.clients();
  auto welcome = node ? node->welcome() : std::nullopt;
  if (!welcome)
    return api_error{api_errc::starting,
                     "the node has not joined its cluster yet"};
  return *welcome;
}

api_reply connect_client(api_call& call) {
  if (!call.request.is_client)
    return to_answer(
        {api_errc::malformed,
         "this route needs a WebSocket with the subprotocol troupe.v1",
         "use troupe::client or the Python package"});
  auto welcome = welcome_of(call);
  if (!welcome)
    return to_answer(welcome.error());
  return client_upgrade{*welcome};
}

api_reply watch_entity(api_call& call) {
  if (!call.query.contains("key"))
    return to_answer(
        {api_errc::malformed, "the entity's key is missing", "add ?key="});
  state_stream out{call.args[0], call.query["key"], {}};
  if (auto welcome = welcome_of(call); !welcome)
    return to_answer(welcome.error());
  auto why = entities::check_limits({.key = out.key});
  if (!why)
    why = read_state_type(*call.backend.clients(), out.region, out.state_type);
  if (why)
    return to_answer(to_api(why));
  return out;
}

api_reply describe_region(api_call& call) {
  auto& region = call.args[0];
  if (!call.who.may_use(region))
    return to_answer(*refusal_of(call, role::send, region));
  if (auto welcome = welcome_of(call); !welcome)
    return to_answer(welcome.error());
  v1::Schema schema;
  if (auto why = read_schema(*call.backend.clients(), region, schema))
    return to_answer(to_api(why));
  return api_answer{200, to_line(to_json(region, schema))};
}

api_reply describe_routes(api_call& call) {
  return api_answer{200, to_line(openapi_document(call.backend, call.who))};
}

template <api_reply (*Reply)(api_call&)>
milliseconds at_once(api_call& call, respond done) {
  done(Reply(call));
  return {};
}

} // namespace

std::span<const route> client_routes() {
  static const route table[] = {
      {"GET",
       "/v1/connect",
       role::any,
       {},
       at_once<connect_client>,
       {"connectClient",
        "Opens a WebSocket for the client protocol. Roles apply to each "
        "request.",
        "", 101, ""}},
      {"GET",
       "/v1/regions/{region}/watch",
       role::data,
       {"key"},
       at_once<watch_entity>,
       {"watchEntity",
        "Streams an entity's state and its changes as server-sent events.", "",
        200, "text/event-stream"}},
      {"GET",
       "/v1/regions/{region}/schema",
       role::any,
       {},
       at_once<describe_region>,
       {"describeRegion",
        "The message types of a region, with their fields and replies. Needs "
        "`read`, or `send` or `data` for the region.",
        "", 200, "RegionSchema"}},
      {"GET",
       "/v1/openapi.json",
       role::any,
       {},
       at_once<describe_routes>,
       {"getOpenApi",
        "An OpenAPI document with these routes, and a typed route for each "
        "entity message.",
        "", 200, "application/json"}},
  };
  return table;
}

} // namespace troupe::http
