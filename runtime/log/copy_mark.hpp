#pragma once

#include <string>
#include <string_view>

#include <troupe/runtime/log/file_system.hpp>

/// A file in a data directory that its cluster has refused as a copy. Each
/// start counts itself, and the cluster takes the one with the highest number:
/// without the mark, a copy that a supervisor starts again and again would get
/// in.
namespace troupe::disk {

inline std::string copy_mark_in(const std::string& directory) {
  return directory + "/refused-as-copy";
}

/// `why`: for whoever reads the file.
inline result<void> set_copy_mark(file_system& fs, const std::string& directory,
                                  std::string_view why) {
  auto written = replace_file(fs, copy_mark_in(directory), why);
  return written ? sync_directory(fs, directory) : written;
}

/// `foreign` if there is one.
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
