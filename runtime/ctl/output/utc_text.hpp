#pragma once

#include <cstdint>
#include <ctime>
#include <string>

namespace troupe::ctl {

inline std::string utc_text(std::uint64_t ms) {
  auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts{};
  char text[64] = "";
  if (gmtime_r(&seconds, &parts))
    std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
  return text;
}

/// With milliseconds.
inline std::string exact_utc_text(std::uint64_t ms) {
  auto text = utc_text(ms);
  return text.substr(0, text.size() - 1) + '.'
         + std::to_string(1000 + ms % 1000).substr(1) + 'Z';
}

} // namespace troupe::ctl
