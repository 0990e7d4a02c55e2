#pragma once

#include <algorithm>
#include <charconv>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/json/json_body.hpp>
#include <troupe/runtime/http/json/message_writer.hpp>

namespace troupe::http {

/// False if the value has another type or is outside the field's range. Only
/// the values of an object may be empty strings.
template <class T>
bool read_value(const json& from, const field_info& field, T& to) {
  if constexpr (is_instance<T, std::optional>) {
    return read_value(from, field, to.emplace());
  } else if constexpr (std::is_same_v<T, bool>) {
    to = from == true;
    return from.is_boolean();
  } else if constexpr (std::is_unsigned_v<T>) {
    to = from.is_number_unsigned() ? from.get<T>() : 0;
    return from.is_number_unsigned() && from == to && to >= field.min
           && to <= field.max;
  } else if constexpr (std::is_same_v<T, std::string>) {
    to = from.is_string() ? from.get<T>() : "";
    return !to.empty()
           && (field.values.empty()
               || std::ranges::count(field.values, to) > 0);
  } else if constexpr (std::is_same_v<T, by_name<std::string>>) {
    bool fits = from.is_object() && std::ranges::all_of(from, &json::is_string);
    to = fits ? from.get<T>() : T{};
    return fits;
  } else if constexpr (keyed<T>) { // by numbers
    for (auto& [name, value] : from.items()) {
      typename T::key_type key{};
      auto* end = name.data() + name.size();
      auto [stop, error] = std::from_chars(name.data(), end, key);
      if (error != std::errc{} || stop != end
          || !read_value(value, field, to[key]))
        return false;
    }
    return from.is_object();
  } else {
    return from.is_array()
           && std::ranges::all_of(from, [&](const json& element) {
                return read_value(element, field, to.emplace_back());
              });
  }
}

/// The routes differ in how they word their errors.
struct body_wording {
  std::string_view usage = {}; // for an unknown member; empty: lists all
  bool quotes_values = false;
  bool unknown_is_invalid = false;
};

template <class T>
result<void> read_field(const json_members& members, const field_info& field,
                        const body_wording& wording, T& to) {
  std::string key{field.key};
  if constexpr (std::is_same_v<T, std::string>)
    if (field.if_default != omit) {
      auto text = json_string(members, key.c_str());
      if (!text)
        return text.error();
      to = std::move(*text);
      return {};
    }
  auto found = members.find(key);
  if constexpr (is_instance<T, json_text>)
    to.text = found == members.end() ? "" : found->second;
  else if (found == members.end()
               ? field.if_default != omit
               : !read_value(json::parse(found->second), field, to))
    return api_error{api_errc::malformed,
                     '"' + key
                         + (found == members.end() ? "\" is missing"
                            : wording.quotes_values
                                ? "\" is " + std::string{found->second}
                                : "\" has an invalid value"),
                     std::string{field.hint}};
  return {};
}

/// Reads a request. The route itself checks the fields of type `json_text`.
template <described T>
result<T> read_body(std::string_view body, const body_wording& wording = {}) {
  auto members = split_json_object(body);
  if (!members)
    return members.error();
  static const names& keys = *[] {
    auto* all = new names; // threads may outlive `main`
    for_each_field<T>([&](auto, auto& field) { all->emplace_back(field.key); });
    return all;
  }();
  for (auto& [name, text] : *members)
    if (std::ranges::count(keys, name) == 0)
      return api_error{api_errc::malformed,
                       wording.unknown_is_invalid
                           ? '"' + name + "\" has an invalid value"
                           : "the body has an unknown member \"" + name + '"',
                       wording.usage.empty() ? "it takes " + list_of(keys)
                                             : std::string{wording.usage}};
  T out;
  result<void> status;
  for_each_field<T>([&](auto member, const field_info& field) {
    if (status)
      status = read_field(*members, field, wording, out.*member);
  });
  if (!status)
    return status.error();
  return out;
}

} // namespace troupe::http
