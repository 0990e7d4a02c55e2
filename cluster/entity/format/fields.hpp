#pragma once

#include <compare>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/varint.hpp>

/// The encoding of batches and stored values: a number is a varint, and a
/// string is its length followed by its bytes. Unlike protobuf, it is read
/// without allocation.
namespace troupe::entities {

namespace fields {

template <class T>
constexpr bool is_text = std::is_convertible_v<const T&, std::string_view>;

template <class T>
std::uint64_t number_of(const T& x) {
  if constexpr (is_text<T>)
    return x.size();
  else if constexpr (std::is_same_v<T, wall_time>)
    return static_cast<std::uint64_t>(x.time_since_epoch().count());
  else if constexpr (std::is_same_v<T, std::chrono::milliseconds>)
    return static_cast<std::uint64_t>(x.count());
  else
    return static_cast<std::uint64_t>(x);
}

template <class T>
std::size_t size_of(const T& x) {
  return varint_bytes(number_of(x)) + (is_text<T> ? number_of(x) : 0);
}

template <class T>
[[gnu::always_inline]] inline void write(char*& out, const T& x) {
  out += put_varint(number_of(x), reinterpret_cast<std::uint8_t*>(out));
  if constexpr (is_text<T>)
    out += x.copy(out, x.size());
}

template <class T>
[[gnu::always_inline]] inline bool read(std::string_view& in, T& x) {
  std::uint64_t number = 0;
  if (!take_varint(in, number))
    return false;
  if constexpr (is_text<T>) {
    std::string_view text;
    if (!take_bytes(in, number, text))
      return false;
    x = text;
  } else if constexpr (std::is_same_v<T, wall_time>) {
    x = wall_time{std::chrono::milliseconds{number}};
  } else {
    x = static_cast<T>(number);
  }
  return number_of(x) == number;
}

} // namespace fields

template <class... Ts>
[[gnu::always_inline]] inline void put_fields(std::string& out,
                                              const Ts&... xs) {
  auto begin = out.size();
  out.resize(begin + (fields::size_of(xs) + ...));
  auto* at = out.data() + begin;
  (fields::write(at, xs), ...);
}

template <class... Ts>
std::string joined_fields(const Ts&... xs) {
  std::string out;
  put_fields(out, xs...);
  return out;
}

/// Returns false if the input is truncated or a number does not fit its type.
template <class... Ts>
[[nodiscard, gnu::always_inline]] inline bool take_fields(std::string_view& in,
                                                          Ts&... xs) {
  return (fields::read(in, xs) && ...);
}

} // namespace troupe::entities
