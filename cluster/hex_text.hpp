#pragma once

#include <charconv>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace troupe {

/// In lower case.
std::string to_hex(std::string_view bytes);
std::string to_hex(std::span<const std::uint8_t> bytes);

/// Appends to `bytes`. False unless the text is pairs of hexadecimal digits.
bool from_hex(std::string_view text, std::string& bytes);

template <class Number>
bool parse_whole(std::string_view text, Number& to, auto... base) {
  auto* end = text.data() + text.size();
  auto parsed = std::from_chars(text.data(), end, to, base...);
  return parsed.ec == std::errc{} && parsed.ptr == end;
}

} // namespace troupe
