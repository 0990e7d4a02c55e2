#pragma once

#include <nlohmann/json.hpp>

#include <troupe/actors/json/simple_json.hpp>
#include <troupe/runtime/management/fields.hpp>

namespace troupe::http {

using namespace management;
using json = nlohmann::ordered_json;

/// Bytes that are not UTF-8 are replaced.
inline std::string to_text(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

/// Writes management messages as JSON, without building a tree.
class message_writer {
public:
  template <class T>
  void write(const T& value) {
    if constexpr (described<T>) {
      text += '{';
      write_fields(value);
      close('}');
    } else if constexpr (std::is_convertible_v<T, std::string_view>) {
      write_string(value);
    } else if constexpr (std::is_enum_v<T>) {
      write_string(to_string(value));
    } else if constexpr (std::is_same_v<T, bool>) {
      text += value ? "true" : "false";
    } else if constexpr (std::is_integral_v<T>) {
      text += std::to_string(value);
    } else if constexpr (std::is_floating_point_v<T>) {
      text += to_text(value);
    } else if constexpr (is_instance<T, strong_id>) {
      write(value.value);
    } else if constexpr (is_instance<T, std::optional>) {
      write(value.value()); // an empty one is omitted or null
    } else if constexpr (is_instance<T, json_text>) {
      text += value.text.empty() ? "null" : std::string_view{value.text};
    } else if constexpr (is_instance<T, std::pair>) {
      write_string(value.first);
      text += ':';
      write(value.second);
    } else {
      text += keyed<T> ? '{' : '[';
      for (auto& element : value) {
        write(element);
        text += ',';
      }
      close(keyed<T> ? '}' : ']');
    }
  }

  std::string text;

private:
  template <class T>
  void write_fields(const T& message) {
    if constexpr (is_instance<T, std::optional>) {
      if (message)
        write_fields(*message);
    } else if constexpr (described<T>) {
      static const T& defaults = *new T{}; // threads may outlive `main`
      for_each_field<T>([&](auto member, const field_info& field) {
        write_field(field, message.*member, defaults.*member);
      });
    }
  }

  template <class T>
  void write_field(const field_info& field, const T& value, const T& standard) {
    if (field.is_inline)
      return write_fields(value);
    auto form = value == standard ? field.if_default : as_value;
    if (form == omit)
      return;
    text.append(1, '"').append(field.key).append("\":");
    form == null ? void(text += "null") : write(value);
    text += ',';
  }

  void write_string(std::uint64_t key) { write_string(std::to_string(key)); }
  void write_string(std::string_view value) {
    if (is_plain_text(value))
      text.append(1, '"').append(value).append(1, '"');
    else
      text += to_text(value);
  }

  void close(char bracket) {
    if (text.back() == ',')
      text.pop_back();
    text += bracket;
  }
};

/// One line of JSON, with its end.
std::string to_line(const described auto& message) {
  message_writer out;
  out.text.reserve(256);
  out.write(message);
  return std::move(out.text += '\n');
}

} // namespace troupe::http
