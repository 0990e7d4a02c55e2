#include <troupe/runtime/http/api/openapi.hpp>

#include <algorithm>
#include <cctype>
#include <set>

#include <troupe/runtime/http/api/api.hpp>
#include <troupe/runtime/http/api/schema.hpp>
#include <troupe/runtime/http/uri.hpp>

namespace troupe::http {

namespace pb = google::protobuf;

namespace {

// -- protobuf's JSON mapping --------------------------------------------------

json typed(const char* type, const char* format = nullptr) {
  json out{{"type", type}};
  if (format)
    out["format"] = format;
  return out;
}

json one_of_texts(const std::vector<std::string>& texts) {
  return {{"type", "string"}, {"enum", texts}};
}

bool is_null_value(const pb::EnumDescriptor& type) {
  return type.full_name() == "google.protobuf.NullValue";
}

// A number that an open enum does not name appears as that number. The enum's
// own schema has only the names, so that generators make constants of them.
json enum_field_schema(const pb::EnumDescriptor& type) {
  auto names = schema_reference(std::string{type.full_name()});
  if (is_null_value(type))
    return names;
  return {{"anyOf", json::array({names, typed("integer", "int32")})}};
}

json element_schema(const pb::FieldDescriptor& field) {
  switch (field.cpp_type()) {
  case pb::FieldDescriptor::CPPTYPE_MESSAGE:
    return schema_reference(std::string{field.message_type()->full_name()});
  case pb::FieldDescriptor::CPPTYPE_ENUM:
    return enum_field_schema(*field.enum_type());
  case pb::FieldDescriptor::CPPTYPE_INT32:
    return typed("integer", "int32");
  case pb::FieldDescriptor::CPPTYPE_UINT32:
    return typed("integer", "int64");
  case pb::FieldDescriptor::CPPTYPE_INT64:
    return typed("string", "int64");
  case pb::FieldDescriptor::CPPTYPE_UINT64:
    return typed("string", "uint64");
  case pb::FieldDescriptor::CPPTYPE_BOOL:
    return typed("boolean");
  case pb::FieldDescriptor::CPPTYPE_STRING:
    return typed("string", field.type() == pb::FieldDescriptor::TYPE_BYTES
                               ? "byte"
                               : nullptr);
  default:
    return {{"anyOf",
             json::array({typed("number", "double"),
                          one_of_texts({"NaN", "Infinity", "-Infinity"})})}};
  }
}

json enum_schema(const pb::EnumDescriptor& type) {
  if (is_null_value(type))
    return {{"nullable", true}, {"enum", json::array({nullptr})}};
  std::vector<std::string> names(type.value_count());
  for (int i = 0; i < type.value_count(); ++i)
    names[i] = type.value(i)->name();
  return one_of_texts(names);
}

json field_schema(const pb::FieldDescriptor& field) {
  if (field.is_map())
    return {{"type", "object"},
            {"additionalProperties",
             element_schema(*field.message_type()->map_value())}};
  if (field.is_repeated())
    return {{"type", "array"}, {"items", element_schema(field)}};
  return element_schema(field);
}

json message_schema(const pb::Descriptor& type) {
  std::string_view name = type.name();
  if (type.file()->package() == "google.protobuf") {
    if (name == "Timestamp" || name == "Duration" || name == "FieldMask")
      return typed("string", name == "Timestamp" ? "date-time" : nullptr);
    if (name == "Any" || name == "Struct")
      return {{"type", "object"}, {"additionalProperties", true}};
    if (name == "Value")
      return {{"nullable", true}};
    if (name.ends_with("Value")) // a wrapper or a list
      return field_schema(*type.field(0));
  }
  json out{{"type", "object"}, {"properties", json::object()}};
  for (int i = 0; i < type.field_count(); ++i)
    out["properties"][std::string{type.field(i)->json_name()}] =
        field_schema(*type.field(i));
  return out;
}

void add_schemas(const v1::Schema& region, json& to) {
  auto used = types_of(region);
  for (auto* type : used.messages)
    to[std::string{type->full_name()}] = message_schema(*type);
  for (auto* type : used.enums)
    to[std::string{type->full_name()}] = enum_schema(*type);
}

// -- operations ---------------------------------------------------------------

json parameter(std::string_view name, const char* in, bool is_required) {
  static const std::set<std::string_view> numbers{"first_line", "last", "limit",
                                                  "partition",  "rate", "since",
                                                  "timeout_ms"};
  static const std::set<std::string_view> flags{
      "all",   "descending", "dry_run",   "follow",           "held",
      "local", "parked",     "reprocess", "skip_unavailable", "status"};
  return {{"name", name},
          {"in", in},
          {"required", is_required},
          {"schema", numbers.contains(name) ? typed("integer", "int64")
                     : flags.contains(name) ? typed("boolean")
                                            : typed("string")}};
}

json json_content(json schema) {
  json out;
  out["application/json"]["schema"] = std::move(schema);
  return out;
}

json content_of(const body_type& type, json& schemas) {
  if (type.schema)
    return json_content(type.schema(schemas));
  auto body = type.media;
  if (body == "application/json")
    return json_content({{"type", "object"}, {"additionalProperties", true}});
  json out;
  out[std::string{body}]["schema"] =
      typed("string", body.starts_with("text/") ? nullptr : "binary");
  return out;
}

json operation(std::string_view id, std::string_view summary,
               const std::string& tag, role needed, int status) {
  json out{{"operationId", id},
           {"summary", summary},
           {"tags", json::array({tag})},
           {"x-troupe-role", to_string(needed)},
           {"parameters", json::array()}};
  out["responses"][std::to_string(status)]["description"] = "Success";
  out["responses"]["default"] = {
      {"description", "An error"},
      {"content", json_content(schema_reference("troupe.Error"))}};
  return out;
}

json builtin_operation(const route& one, json& schemas) {
  auto out =
      operation(one.operation, one.summary, "cluster", one.needs, one.status);
  for (auto rest = one.pattern; rest.contains('{');) {
    rest.remove_prefix(rest.find('{') + 1);
    out["parameters"].push_back(
        parameter(rest.substr(0, rest.find('}')), "path", true));
  }
  for (auto name : one.params)
    if (!name.ends_with('*'))
      out["parameters"].push_back(
          parameter(name, "query", name == one.required_param));
  if (one.needs == role::send)
    out["parameters"].push_back(parameter("Idempotency-Key", "header", false));
  if (!one.request.media.empty())
    out["requestBody"] = {{"required", true},
                          {"content", content_of(one.request, schemas)}};
  if (!one.response.media.empty())
    out["responses"][std::to_string(one.status)]["content"] =
        content_of(one.response, schemas);
  if (one.other_status != 0) {
    auto same = out["responses"][std::to_string(one.status)];
    out["responses"][std::to_string(one.other_status)] = std::move(same);
  }
  return out;
}

// "my-wallet" and "bank.Deposit" become "myWalletDeposit".
std::string operation_id(const std::string& region, const std::string& type,
                         std::set<std::string>& taken) {
  std::string id;
  bool begins_word = false;
  for (unsigned char x : region + '.' + type.substr(type.rfind('.') + 1))
    if (x < 128 && std::isalnum(x))
      id += static_cast<char>(
          std::exchange(begins_word, false) ? std::toupper(x) : x);
    else
      begins_word = true;
  while (!taken.insert(id).second)
    id += '_';
  return id;
}

json call_operation(const std::string& region, const v1::Schema& schema,
                    const v1::Schema::Method& method, const std::string& id) {
  bool has_entities = !schema.state_type().empty();
  auto out = operation(
      id,
      (has_entities ? "Calls an entity of " : "Asks a partition actor of ")
          + region + " with " + method.type() + '.',
      region, role::send, 200);
  if (!schema.singleton())
    out["parameters"].push_back(parameter("key", "query", true));
  out["parameters"].push_back(parameter("timeout_ms", "query", false));
  if (has_entities)
    out["parameters"].push_back(parameter("Idempotency-Key", "header", false));
  out["requestBody"] = {
      {"required", true},
      {"content", json_content(schema_reference(method.type()))}};
  out["responses"]["200"]["content"] = json_content(schema_reference(
      method.reply_type().empty() ? "troupe.Empty" : method.reply_type()));
  return out;
}

json find_operation(const std::string& region, const std::string& state_type,
                    const v1::Schema::Index& index, const std::string& id) {
  auto out = operation(
      id, "Finds entities of " + region + " by the index " + index.name() + '.',
      region, role::data, 200);
  for (auto& field : index.fields())
    out["parameters"].push_back(parameter("where." + field, "query", false));
  for (auto* name : {"at_least", "below", "prefix", "descending", "limit",
                     "cursor", "timeout_ms"})
    out["parameters"].push_back(parameter(name, "query", false));
  auto entry = typed("object"), page = typed("object");
  entry["properties"] = {{"key", typed("string")},
                         {"value", schema_reference(state_type)},
                         {"detail", typed("string")}};
  page["properties"]["entries"] = {{"type", "array"}, {"items", entry}};
  page["properties"]["next"] = {{"type", "string"}, {"nullable", true}};
  out["responses"]["200"]["content"] = json_content(page);
  return out;
}

} // namespace

json openapi_document(api_backend& backend, const caller& who) {
  json paths;
  json schemas;
  schema_of<error_body>(schemas);
  schema_of<event_row>(schemas); // the lines of /v1/events
  std::set<std::string> ids;
  for (auto& one : all_routes()) {
    paths[std::string{one.pattern}][one.method == "GET" ? "get" : "post"] =
        builtin_operation(one, schemas);
    ids.emplace(one.operation);
  }
  for (auto& row : backend.view().regions()) {
    v1::Schema schema;
    if (!backend.clients() || !who.may_use(row.region)
        || backend.clients()->schema(row.region, schema))
      continue;
    add_schemas(schema, schemas);
    for (auto& index : schema.indexes())
      paths["/v1/regions/" + percent_encode(row.region) + "/find/"
            + index.name()]["get"] =
          find_operation(row.region, schema.state_type(), index,
                         operation_id(row.region, "find_" + index.name(), ids));
    for (auto& method : schema.methods())
      paths["/v1/regions/" + percent_encode(row.region) + "/call/"
            + method.type()]["post"] =
          call_operation(row.region, schema, method,
                         operation_id(row.region, method.type(), ids));
  }
  json out{
      {"openapi", "3.0.3"},
      {"info",
       {{"title", "troupe"}, {"version", backend.view().status().version}}},
      {"paths", std::move(paths)}};
  out["components"]["schemas"] = std::move(schemas);
  out["components"]["securitySchemes"]["token"] = {{"type", "http"},
                                                   {"scheme", "bearer"}};
  out["security"] = json::parse(R"([{"token": []}, {}])");
  return out;
}

} // namespace troupe::http
