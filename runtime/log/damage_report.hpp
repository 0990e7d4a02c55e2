#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace troupe::disk {

/// The corruption that a running node has found in a log's files.
struct damage_report {
  std::uint64_t found = 0;      // damaged files, since the start
  std::string why;              // for the oldest remaining file, else the last
  bool remains = false;         // a restart would fail
  std::size_t partitions = 0;   // that cannot be read
  std::uint64_t needs_free = 0; // bytes, if the repair waits for space
};

/// The numbers of the log files that a start would refuse.
class damaged_files {
public:
  void note(std::uint64_t file, const std::string& reason) {
    if (!reasons_.emplace(file, reason).second)
      return;
    ++found_;
    last_ = reason;
  }
  /// Call it after these files were deleted.
  void forget_through(std::uint64_t file) {
    reasons_.erase(reasons_.begin(), reasons_.upper_bound(file));
  }

  bool any() const { return !reasons_.empty(); }
  bool any_before(std::uint64_t file) const {
    return any() && reasons_.begin()->first < file;
  }
  bool has(std::uint64_t file) const { return reasons_.contains(file); }
  damage_report report() const {
    return {found_, any() ? reasons_.begin()->second : last_, any()};
  }

private:
  std::map<std::uint64_t, std::string> reasons_;
  std::uint64_t found_ = 0;
  std::string last_;
};

} // namespace troupe::disk
