#pragma once

#include <charconv>
#include <string>
#include <string_view>

namespace troupe {

/// For cursors, which must be safe in any text.
inline std::string to_hex(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (unsigned char byte : bytes)
    text += {digits[byte >> 4], digits[byte & 15]};
  return text;
}

template <class Number>
bool parse_whole(std::string_view text, Number& to, auto... base) {
  auto* end = text.data() + text.size();
  auto parsed = std::from_chars(text.data(), end, to, base...);
  return parsed.ec == std::errc{} && parsed.ptr == end;
}

inline bool from_hex(std::string_view text, std::string& bytes) {
  for (unsigned char byte = 0;
       text.size() >= 2 && parse_whole(text.substr(0, 2), byte, 16);
       text.remove_prefix(2))
    bytes.push_back(static_cast<char>(byte));
  return text.empty();
}

} // namespace troupe
