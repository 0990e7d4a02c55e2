#include <troupe/runtime/http/api/suggestions.hpp>

#include <vector>

#include <nlohmann/json.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/http/api/schema.hpp>
#include <troupe/runtime/http/json/json_body.hpp>

namespace troupe::http {

namespace pb = google::protobuf;

namespace {

// With its dot, even a name of two letters may have one mistake.
std::string short_name(const std::string& type) {
  return '.' + type.substr(type.rfind('.') + 1);
}

std::string advice(const std::string& written,
                   const std::vector<std::string>& names,
                   const std::string& otherwise) {
  auto nearest = config::nearest_name(written, names);
  return nearest.empty()
             ? for_people(otherwise + list_of(names, "none"), 500)
             : "did you mean '" + nearest + "' instead of '" + written + "'?";
}

std::string check_message(const pb::Descriptor& type,
                          const nlohmann::json& value, int depth);

std::string check_value(const pb::FieldDescriptor& field,
                        const nlohmann::json& value, int depth) {
  if (field.message_type())
    return check_message(*field.message_type(), value, depth + 1);
  auto* type = field.enum_type();
  if (!type || !value.is_string()
      || type->FindValueByName(value.get<std::string>()))
    return {};
  std::vector<std::string> names;
  for (int i = 0; i < type->value_count(); ++i)
    names.emplace_back(type->value(i)->name());
  return advice(value.get<std::string>(), names,
                "the values of " + std::string{type->full_name()} + " are: ");
}

std::string check_field(const pb::FieldDescriptor& field,
                        const nlohmann::json& value, int depth) {
  if (!field.is_repeated())
    return check_value(field, value, depth);
  auto& element = field.is_map() ? *field.message_type()->map_value() : field;
  for (auto& one : value)
    if (auto hint = check_value(element, one, depth); !hint.empty())
      return hint;
  return {};
}

// Protobuf's own types have other JSON forms than their fields.
std::string check_message(const pb::Descriptor& type,
                          const nlohmann::json& value, int depth) {
  if (!value.is_object() || depth > json_depth_max
      || type.file()->package() == "google.protobuf")
    return {};
  for (auto& [name, member] :
       value.get_ref<const nlohmann::json::object_t&>()) {
    const pb::FieldDescriptor* found = nullptr;
    std::vector<std::string> names;
    for (int i = 0; i < type.field_count(); ++i) {
      names.emplace_back(type.field(i)->name());
      if (name == names.back() || name == type.field(i)->json_name())
        found = type.field(i);
    }
    auto hint = found ? check_field(*found, member, depth)
                      : advice(name, names,
                               "the fields of " + std::string{type.full_name()}
                                   + " are: ");
    if (!hint.empty())
      return hint;
  }
  return {};
}

} // namespace

// The package is the same in most names, and would make them all seem near.
std::string suggest_type(client_backend& node, const std::string& region,
                         const std::string& written) {
  v1::Schema schema;
  if (read_schema(node, region, schema))
    return {};
  std::vector<std::string> names;
  for (auto& method : schema.methods())
    names.emplace_back(short_name(method.type()));
  auto nearest = config::nearest_name(short_name(written), names);
  for (auto& method : schema.methods())
    if (short_name(method.type()) == nearest && method.type() != written)
      return "did you mean '" + method.type() + "'?";
  return "list the message types with: troupectl describe "
         + for_people(region, 200);
}

std::string suggest_field(const std::string& type, std::string_view json_text) {
  constexpr std::size_t bytes_max = 64u << 10; // a parsed value is much larger
  auto* descriptor = find_descriptor(type);
  if (!descriptor || json_text.size() > bytes_max)
    return {};
  return check_message(*descriptor,
                       nlohmann::json::parse(json_text, nullptr, false), 0);
}

} // namespace troupe::http
