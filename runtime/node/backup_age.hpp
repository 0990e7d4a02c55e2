#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include <troupe/runtime/http/api_types.hpp>

namespace troupe {

inline std::chrono::milliseconds backup_age(std::uint64_t time_ms,
                                            std::uint64_t now_ms) {
  return std::chrono::milliseconds{std::max(now_ms, time_ms) - time_ms};
}

/// The line in `health`: a remark, or a problem if a backup is overdue.
inline std::optional<http::problem>
backup_status(std::uint64_t time_ms, std::uint64_t now_ms,
              std::chrono::milliseconds age_max) {
  const char* step = "for a new one: troupectl backup create DIR";
  bool is_required = age_max.count() > 0;
  if (time_ms == 0)
    return is_required ? std::optional{http::problem{
               false, "the cluster has no backup", step}}
                       : std::nullopt;
  auto age = backup_age(time_ms, now_ms);
  auto minutes = age / std::chrono::minutes{1};
  return http::problem{false,
                       "the last backup is " + std::to_string(minutes / 60)
                           + " h " + std::to_string(minutes % 60) + " min old",
                       step, !is_required || age <= age_max};
}

} // namespace troupe
