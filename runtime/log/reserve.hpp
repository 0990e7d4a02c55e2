#pragma once

#include <string>

#include <troupe/runtime/log/file_system.hpp>

namespace troupe::disk {

/// A file beside a Raft log that reserves space for the writes of a start.
inline std::string reserve_path(const std::string& log_directory) {
  return log_directory + "/reserve";
}

/// Frees the reserved space. Returns false if it was already used.
inline bool use_reserve(file_system& fs, const std::string& log_directory) {
  if (fs.unlink(reserve_path(log_directory)) != 0)
    return false;
  fs.sync_directory(log_directory);
  return true;
}

} // namespace troupe::disk
