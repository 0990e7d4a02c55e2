#pragma once

#include <string>
#include <string_view>

namespace troupe {

/// Whatever somebody put into it, it is one line, and moves no cursor: control
/// characters are written as they are in C++.
inline std::string one_line(std::string_view text) {
  constexpr auto digits = "0123456789abcdef";
  std::string out;
  out.reserve(text.size());
  for (unsigned char c : text) {
    if (c == '\n')
      out += "\\n";
    else if (c == '\t')
      out += "\\t";
    else if (c < ' ' || c == 127)
      out += std::string{"\\x"} + digits[c >> 4] + digits[c & 15];
    else
      out += static_cast<char>(c);
  }
  return out;
}

} // namespace troupe
