#pragma once

#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <troupe/cluster/entity/format/entity_type.hpp>

namespace troupe {

namespace entities {

/// A query without its C++ types. The members are those of v1::Find.
struct find_request {
  std::string index;
  std::vector<std::string> equal{};
  std::optional<std::string> at_least{}, below{}, prefix{};
  bool descending = false;
  std::uint32_t limit = 0;
};

call find_call(std::string_view region, const find_request& request,
               std::string_view cursor);

template <class T>
constexpr index_type::value_kind kind_of_value() {
  using kind = index_type::value_kind;
  static_assert(
      std::same_as<T,
                   std::string> || std::is_arithmetic_v<T> || std::is_enum_v<T>,
      "the type of an indexed field must be std::string, a number, bool or an "
      "enum");
  return std::same_as<T, bool>    ? kind::flag
         : std::is_enum_v<T>      ? kind::enumeration
         : std::integral<T>       ? kind::integer
         : std::floating_point<T> ? kind::real
                                  : kind::text;
}

template <class T>
std::string value_text(const std::type_identity_t<T>& value) {
  if constexpr (std::same_as<T, std::string>) {
    return value;
  } else if constexpr (std::same_as<T, bool>) {
    return value ? "true" : "false";
  } else if constexpr (std::is_enum_v<T>) {
    return std::to_string(static_cast<std::int64_t>(value));
  } else {
    std::array<char, 48> text{};
    return {text.data(),
            std::to_chars(text.data(), text.data() + text.size(), value).ptr};
  }
}

/// The type of the field after an index's last one.
struct no_further_field {};

} // namespace entities

/// A query for `find`. `Next` is the type of the first field that has no value
/// yet. Each function returns a changed copy.
template <class Next>
class [[nodiscard]] index_query {
public:
  explicit index_query(entities::find_request request)
      : request_(std::move(request)) {}

  /// These three restrict that field.
  index_query at_least(const Next& value) const {
    return with(&entities::find_request::at_least,
                entities::value_text<Next>(value));
  }
  index_query below(const Next& value) const {
    return with(&entities::find_request::below,
                entities::value_text<Next>(value));
  }
  index_query with_prefix(const std::string& prefix) const {
    static_assert(std::same_as<Next, std::string>,
                  "only a string field has a prefix");
    return with(&entities::find_request::prefix, prefix);
  }

  index_query descending() const {
    return with(&entities::find_request::descending, true);
  }
  /// The size of a page: 100 by default, and 1,000 at most.
  index_query limit(std::uint32_t count) const {
    return with(&entities::find_request::limit, count);
  }

  operator const entities::find_request&() const { return request_; }

private:
  index_query with(auto member, auto value) const {
    auto copy = *this;
    copy.request_.*member = std::move(value);
    return copy;
  }

  entities::find_request request_;
};

/// Declares an index on fields of an entity's state, which have the types `Ts`.
///
///     static constexpr troupe::index_of<std::string, std::int64_t>
///     by_customer{
///         "by_customer", {"customer", "placed_ms"}};
///     using indexes = troupe::index_list<by_customer>;
///     ...
///     app.find<order>(order::by_customer.where("alice").descending())
template <class... Ts>
struct index_of {
  static_assert(sizeof...(Ts) >= 1
                    && sizeof...(Ts) <= entities::index_fields_max,
                "an index has 1 to 8 fields");

  std::string_view name;
  /// A dot leads into a nested message.
  std::array<std::string_view, sizeof...(Ts)> fields;

  /// The entities whose leading fields have these values.
  template <class... Values>
  auto where(const Values&... values) const {
    static_assert(sizeof...(Values) <= sizeof...(Ts),
                  "the index has fewer fields than the query has values");
    return query(std::index_sequence_for<Values...>{}, values...);
  }
  auto all() const { return where(); }

  entities::index_type type() const {
    std::size_t next = 0;
    return {name,
            {entities::index_type::field{
                fields[next++], entities::kind_of_value<Ts>(),
                std::numeric_limits<Ts>::digits, std::is_signed_v<Ts>}...}};
  }

private:
  template <std::size_t I>
  using field_type =
      std::tuple_element_t<I, std::tuple<Ts..., entities::no_further_field>>;

  template <std::size_t... Is>
  auto query(std::index_sequence<Is...>, const auto&... values) const {
    return index_query<field_type<sizeof...(Is)>>{
        {std::string{name}, {entities::value_text<field_type<Is>>(values)...}}};
  }
};

/// The type of an entity's member `indexes`.
template <const auto&... Indexes>
struct index_list {
  static_assert(sizeof...(Indexes) <= entities::indexes_max,
                "an entity may have at most 16 indexes");

  static std::vector<entities::index_type> index_types() {
    return {Indexes.type()...};
  }
};

} // namespace troupe
