#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/ids.hpp>

/// Begins a struct that is a JSON body, and names its schema. Members that are
/// not declared with `TROUPE_FIELD` stay inside the node.
#define TROUPE_MESSAGE(type, name)                                             \
  using described_type = type;                                                 \
  template <int Counter>                                                       \
  using field_number =                                                         \
      ::troupe::management::field_position<Counter - __COUNTER__>;             \
  friend bool operator==(const type&, const type&) = default;                  \
  static constexpr std::string_view schema_name = name

/// Declares a member, followed by options of `field_info`. The JSON object has
/// the members in the same order.
#define TROUPE_FIELD(type, name, ...)                                          \
  static constexpr auto describe(field_number<__COUNTER__>) {                  \
    return std::pair{                                                          \
        &described_type::name,                                                 \
        ::troupe::management::field_info{.member = #name, __VA_ARGS__}};       \
  }                                                                            \
  type name

namespace troupe::management {

/// What JSON has for a member whose value is the default one.
enum default_form : std::uint8_t { as_value, null, omit };

struct field_info {
  std::string_view member;
  std::string_view key = member; // in JSON
  default_form if_default = as_value;
  bool is_inline = false; // its fields belong to the enclosing object
  std::span<const std::string_view> values = {}; // of a text; empty: any
  // For requests: the range of numbers, and the advice for an invalid value.
  std::uint64_t min = 0;
  std::uint64_t max = std::numeric_limits<std::uint64_t>::max();
  std::string_view hint = "write true or false";
};

using names = std::vector<std::string>;

template <class T>
using by_name = std::map<std::string, T>;

/// A vector of these is a JSON object that keeps its order.
template <class T>
using named = std::pair<std::string, T>;

template <class T>
concept keyed = requires {
  typename T::value_type::second_type;
};

/// JSON text that is passed on unparsed. The schema shows a `T`, or any value.
template <class T = void>
struct json_text {
  using value_type = T;
  std::string text; // empty: absent from a request, or null in a response
  friend bool operator==(const json_text&, const json_text&) = default;
};

template <int Number>
struct field_position {};

template <class T>
concept described = requires {
  T::schema_name;
};

template <class T, template <class...> class Template>
inline constexpr bool is_instance = false;
template <template <class...> class Template, class... Ts>
inline constexpr bool is_instance<Template<Ts...>, Template> = true;

/// Calls `visit(member pointer, field_info)` for each field in order.
template <described T, int Number = 1>
void for_each_field(auto visit) {
  if constexpr (requires { T::describe(field_position<Number>{}); }) {
    static constexpr auto field = T::describe(field_position<Number>{});
    visit(field.first, field.second);
    for_each_field<T, Number + 1>(visit);
  }
}

} // namespace troupe::management
