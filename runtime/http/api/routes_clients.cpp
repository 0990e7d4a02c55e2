// For programs outside the cluster: the client protocol, watches and schemas.
#include <troupe/runtime/http/api/openapi.hpp>
#include <troupe/runtime/http/api/route.hpp>
#include <troupe/runtime/http/api/schema.hpp>

namespace troupe::http {

result<v1::Welcome> welcome_of(api_call& call) {
  auto* node = call.backend.clients();
  auto welcome = node ? node->welcome() : std::nullopt;
  if (!welcome)
    return api_error{api_errc::starting,
                     "the node has not joined its cluster yet"};
  return *welcome;
}

namespace {

result<client_upgrade> connect_client(api_call& call) {
  if (!call.request.is_client)
    return api_error{
        api_errc::malformed,
        "this route needs a WebSocket with the subprotocol troupe.v1",
        "use troupe::client or the Python package"};
  auto welcome = welcome_of(call);
  if (!welcome)
    return welcome.error();
  auto& node = *call.backend.clients();
  if (auto why = node.why_stranded();
      why && node.regions_that_keep_running().empty())
    return api_error{api_errc::no_quorum, why.detail, why.hint};
  return client_upgrade{*welcome};
}

result<state_stream> watch_entity(api_call& call) {
  auto key = parse_key(call);
  if (!key)
    return key.error();
  auto status = parse_flag("status", call.param("status", "false"));
  if (!status)
    return status.error();
  state_stream out{call.args[0], *key, {}, *status};
  if (auto welcome = welcome_of(call); !welcome)
    return welcome.error();
  auto why = entities::check_limits({.key = out.key});
  if (!why)
    why = read_state_type(*call.backend.clients(), out.region, out.state_type);
  if (why)
    return to_api(why);
  return out;
}

result<region_schema> describe_region(api_call& call) {
  auto& region = call.args[0];
  if (!call.who.may_use(region))
    return *refusal_of(call, role::send, region);
  if (auto welcome = welcome_of(call); !welcome)
    return welcome.error();
  v1::Schema schema;
  if (auto why = read_schema(*call.backend.clients(), region, schema))
    return to_api(why);
  return view_of(region, schema);
}

result<api_answer> describe_routes(api_call& call) {
  return api_answer{200,
                    to_text(openapi_document(call.backend, call.who)) + '\n'};
}

} // namespace

std::vector<route> client_routes() {
  return {
      route("GET /v1/connect", role::any, "connectClient", connect_client,
            "Opens a WebSocket for the client protocol. Roles apply to each "
            "request.",
            101),
      route("GET /v1/regions/{region}/watch?key!&status", role::data,
            "watchEntity", watch_entity,
            "Streams an entity's state and its changes as server-sent events.")
          .returns({"text/event-stream"}),
      route("GET /v1/regions/{region}/schema", role::any, "describeRegion",
            describe_region,
            "The message types of a region, with their fields and replies. "
            "Needs `read`, or `send` or `data` for the region."),
      route("GET /v1/openapi.json", role::any, "getOpenApi", describe_routes,
            "An OpenAPI document with these routes, and a typed route for each "
            "entity message.")
          .returns({"application/json"}),
  };
}

} // namespace troupe::http
