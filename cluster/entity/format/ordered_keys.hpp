#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

/// Keys whose byte order is the order of their values.
namespace troupe::entities {

inline constexpr std::size_t ordered_number_bytes = 8;

template <std::integral T>
inline constexpr std::uint64_t sign_flip =
    std::signed_integral<T> ? 1ull << 63 : 0;

template <std::integral T>
std::string ordered_key(T number) {
  auto bits = static_cast<std::uint64_t>(number) ^ sign_flip<T>;
  std::string key(ordered_number_bytes, '\0');
  for (auto i = key.rbegin(); i != key.rend(); ++i, bits >>= 8)
    *i = static_cast<char>(bits);
  return key;
}

/// Reads the number at the start of a key.
template <std::integral T>
T ordered_number(std::string_view key) {
  std::uint64_t bits = 0;
  for (unsigned char byte : key.substr(0, ordered_number_bytes))
    bits = bits << 8 | byte;
  return static_cast<T>(bits ^ sign_flip<T>);
}

/// The least key after all keys with this prefix; empty if there is none.
inline std::string prefix_end(std::string prefix) {
  while (prefix.ends_with('\xff'))
    prefix.pop_back();
  if (!prefix.empty())
    prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

} // namespace troupe::entities
