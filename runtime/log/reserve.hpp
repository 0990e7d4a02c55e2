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

/// Frees enough for a small file. The rest remains for later starts, because
/// another process may take whatever is free.
inline bool use_part_of_reserve(file_system& fs,
                                const std::string& log_directory) {
  constexpr std::int64_t part_bytes = 32 << 10;
  if (auto reserve = fs.open(reserve_path(log_directory), open_mode::write);
      reserve.error == 0 && reserve.handle->size() > part_bytes)
    return reserve.handle->truncate(reserve.handle->size() - part_bytes) == 0
           && reserve.handle->fsync() == 0;
  return use_reserve(fs, log_directory);
}

} // namespace troupe::disk
