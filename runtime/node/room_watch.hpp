#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/log_line.hpp>
#include <troupe/runtime/node/standing_trouble.hpp>

namespace troupe {

/// Tells people when little room is left for a node's data, again each minute,
/// and when there is enough again.
class room_watch {
public:
  static constexpr std::uint64_t enough_bytes = 64u << 20; // four of its log

  explicit room_watch(std::string directory)
      : directory_(std::move(directory)) {}

  /// `starved`: the log found no room for its next file.
  std::optional<log_line> look(boot_time now, std::uint64_t free_bytes,
                               bool starved);

  bool low() const { return low_.is_there(); }

private:
  std::string directory_;
  standing_trouble low_;
  bool was_full_ = false; // since the log is starved: it will find room now
};

/// In bytes.
struct disk_room {
  std::uint64_t free = 0; // for who is not root
  std::uint64_t size = 0;

  bool is_tight() const {
    return free < size / 5 && free < std::uint64_t{10} << 30;
  }
};

/// Where the directory is. None: nobody knows.
std::optional<disk_room> room_at(const std::string& directory);

} // namespace troupe
