#pragma once

#include <troupe/runtime/http/json/message_writer.hpp>

namespace troupe::http {

inline json schema_reference(const std::string& name) {
  return {{"$ref", "#/components/schemas/" + name}};
}

template <class T>
json schema_of(json& components);

template <class T>
void add_properties(json& object, bool is_present, json& components) {
  if constexpr (is_instance<T, std::optional>)
    add_properties<typename T::value_type>(object, false, components);
  else if constexpr (described<T>)
    for_each_field<T>([&]<class Field>(Field T::*, const field_info& field) {
      if (field.is_inline)
        return add_properties<Field>(object, is_present, components);
      auto schema = schema_of<Field>(components);
      for (auto value : field.values)
        schema["enum"].push_back(value);
      if (field.if_default == null)
        schema["nullable"] = true;
      object["properties"][std::string{field.key}] = std::move(schema);
      if (is_present && field.if_default != omit)
        object["required"].push_back(field.key);
    });
}

/// The OpenAPI schema of a type. The messages that it refers to are added to
/// `components`.
template <class T>
json schema_of(json& components) {
  if constexpr (std::is_void_v<T>) {
    return json::object();
  } else if constexpr (described<T>) {
    auto name = "troupe." + std::string{T::schema_name};
    json object{{"type", "object"}, {"properties", json::object()}};
    add_properties<T>(object, true, components);
    components[name] = std::move(object);
    return schema_reference(name);
  } else if constexpr (std::is_same_v<T, std::string> || std::is_enum_v<T>) {
    return {{"type", "string"}};
  } else if constexpr (std::is_same_v<T, bool>) {
    return {{"type", "boolean"}};
  } else if constexpr (std::is_floating_point_v<T>) {
    return {{"type", "number"}};
  } else if constexpr (std::is_integral_v<T> || is_instance<T, strong_id>) {
    return {{"type", "integer"}, {"format", "int64"}};
  } else if constexpr (keyed<T>) {
    return {{"type", "object"},
            {"additionalProperties",
             schema_of<typename T::value_type::second_type>(components)}};
  } else if constexpr (is_instance<T, std::vector>) {
    return {{"type", "array"},
            {"items", schema_of<typename T::value_type>(components)}};
  } else { // optional or json_text
    return schema_of<typename T::value_type>(components);
  }
}

} // namespace troupe::http
