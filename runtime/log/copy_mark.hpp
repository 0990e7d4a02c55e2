#pragma once

#include <string>
#include <string_view>

#include <troupe/runtime/log/file_system.hpp>

/// A file that marks a data directory which the cluster has refused as a copy.
/// Each start increments the incarnation, and the cluster accepts the highest.
/// Without the mark, a copy that a supervisor keeps restarting would get in.
namespace troupe::disk {

inline std::string copy_mark_in(const std::string& directory) {
  return directory + "/refused-as-copy";
}

/// The file contains `reason`, for the operator.
inline result<void> set_copy_mark(file_system& fs, const std::string& directory,
                                  std::string_view reason) {
  auto written = replace_file(fs, copy_mark_in(directory), reason);
  return written ? sync_directory(fs, directory) : written;
}

/// Fails with `foreign` if the directory is marked.
inline result<void> check_copy_mark(file_system& fs,
                                    const std::string& directory) {
  auto path = copy_mark_in(directory);
  if (!read_file(fs, path))
    return {};
  return refusal{
      errc::foreign,
      path
          + ": the cluster has refused this as an old or copied data "
            "directory; start with the newest one, or with an empty "
            "one; if this is the newest, delete that file"};
}

} // namespace troupe::disk
