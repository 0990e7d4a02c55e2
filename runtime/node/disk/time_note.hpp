#pragma once

#include <fstream>
#include <string>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/support/file_watch.hpp>

namespace troupe {

/// Stores the cluster time once a minute. After a full-cluster restart, that
/// exposes a clock that is behind.
///
/// Errors:  ignored; the next look tries again.
/// Threads: one of its own.
class time_note {
public:
  /// 0: there is none.
  static std::uint64_t load(const std::string& directory) {
    std::uint64_t time_ms = 0;
    std::ifstream{directory + name} >> time_ms;
    return time_ms < time_ms_max ? time_ms : 0;
  }

  time_note(const std::string& directory, const data_plane& plane) {
    watch_.add([this, &plane, path = directory + name] {
      auto now = plane.now();
      if (now >= plane.clock().lease_end())
        return;
      auto time_ms = plane.clock().time_ms(now);
      if (time_ms / 60'000 != stored_ms_ / 60'000
          && replace_file(disk::posix_file_system(), path,
                          std::to_string(time_ms) + '\n'))
        stored_ms_ = time_ms;
    });
  }

private:
  static constexpr auto name = "/last-time";
  static constexpr std::uint64_t time_ms_max = std::uint64_t{1} << 48;

  std::uint64_t stored_ms_ = 0;
  file_watch watch_{std::chrono::seconds{2}}; // last: it uses the other
};

} // namespace troupe
