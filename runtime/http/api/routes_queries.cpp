// Reading pages of indexes and ordered maps.

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/api/entity_control.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/http/json/record_lines.hpp>
#include <troupe/runtime/management/views.hpp>

namespace troupe::http {

namespace {

keyed_value keyed_value_of(std::string key, const std::string& type,
                           std::string_view bytes) {
  auto [text, remark] = proto_to_json(type, bytes);
  return {std::move(key), {text ? to_text(json::parse(*text)) : ""}, remark};
}

value_page value_page_of(const std::string& state_type,
                         const send_reply& reply) {
  proto::EntityPage page;
  std::ignore = page.ParseFromString(reply.payload);
  value_page out{.next = page.next()};
  for (int i = 0; i < page.states_size(); ++i)
    out.entries.push_back(
        keyed_value_of(page.keys(i), state_type, page.states(i)));
  for (auto& one : page.records())
    out.entries.push_back(
        keyed_value_of(key_text(one.entry()), one.type(), one.value()));
  return out;
}

pending read_values(api_call& call, result<std::string> key, auto request,
                    callback<value_page> done) {
  auto limit = parse_number("limit", call.param("limit", "100"));
  auto descending = parse_flag("descending", call.param("descending", "false"));
  if (!limit || !descending)
    return limit ? descending.error() : limit.error();
  request.set_limit(
      std::clamp<std::uint64_t>(*limit, 1, entities::page_keys_max));
  request.set_descending(*descending);
  request.set_cursor(call.query["cursor"]);
  if (call.query.contains("prefix"))
    request.set_prefix(call.query["prefix"]);
  return control_entities(
      call, std::move(key), request, std::move(done),
      std::bind_front(value_page_of,
                      call.backend.messages().entity_state_type(call.args[0])));
}

// The find itself reports an unknown region or index.
std::optional<api_error> take_leading_values(api_call& call, v1::Find& to) {
  v1::Schema schema;
  if (auto* node = call.backend.clients())
    std::ignore = node->schema(call.args[0], schema);
  for (auto& index : schema.indexes()) {
    if (index.name() != to.index())
      continue;
    for (auto& field : index.fields()) {
      auto given = call.query.extract("where." + field);
      if (!given)
        break;
      to.add_equal(given.mapped());
    }
    for (auto& [name, value] : call.query)
      if (name.starts_with("where."))
        return api_error{
            api_errc::malformed,
            "'" + name + "' is not a leading field of the index",
            "give values for its first fields, without a gap: "
                + list_of({index.fields().begin(), index.fields().end()})};
  }
  return std::nullopt;
}

pending find_entities(api_call& call, callback<value_page> done) {
  v1::Find request;
  request.set_index(for_people(call.args[1], 100));
  if (auto error = take_leading_values(call, request))
    return *error;
  if (call.query.contains("at_least"))
    request.set_at_least(call.query["at_least"]);
  if (call.query.contains("below"))
    request.set_below(call.query["below"]);
  return read_values(call, std::string{}, request, std::move(done));
}

pending get_entity_map(api_call& call, callback<value_page> done) {
  if (!call.query.contains("map"))
    return api_error{api_errc::malformed, "'map' is missing",
                     "give the name of one of the entity's maps"};
  proto::ReadMap request;
  request.set_map(call.query["map"]);
  return read_values(call, parse_key(call), request, std::move(done));
}

} // namespace

std::vector<route> query_routes() {
  return {
      route(
          "GET /v1/regions/{region}/find/{index}"
          "?where.*&at_least&below&prefix&descending&limit&cursor&timeout_ms",
          role::data, "findEntities", find_entities,
          "One page of entities in the order of an index. `where.FIELD` gives "
          "a leading field's value; the range applies to the next field."),
      route("GET /v1/regions/{region}/entity/map"
            "?key!&map&prefix&descending&limit&cursor",
            role::data, "readEntityMap", get_entity_map,
            "One page of an entity's ordered map."),
  };
}

} // namespace troupe::http
