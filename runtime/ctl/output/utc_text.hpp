#pragma once

#include <chrono>
#include <cstdint>
#include <format>
#include <string>

namespace troupe::ctl {

inline auto utc_time(std::uint64_t ms) {
  return std::chrono::sys_days{} + std::chrono::milliseconds(ms);
}

inline std::string utc_text(std::uint64_t ms) {
  return std::format("{:%FT%TZ}",
                     std::chrono::floor<std::chrono::seconds>(utc_time(ms)));
}

/// With milliseconds.
inline std::string exact_utc_text(std::uint64_t ms) {
  return std::format("{:%FT%TZ}", utc_time(ms));
}

} // namespace troupe::ctl
