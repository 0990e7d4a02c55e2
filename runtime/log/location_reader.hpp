#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/cluster/replication/record_index.hpp>
#include <troupe/runtime/log/file_system.hpp>

namespace troupe::disk {

/// Reads record bodies from an event log's files, with a read-ahead that grows
/// during sequential access.
///
/// Errors:  `corrupt` if two attempts fail to return the written bytes; other
///          errors are caused by the process, not the disk.
/// Threads: one.
class location_reader {
public:
  /// Reading this many extra bytes costs no more than a separate read.
  static constexpr std::size_t near_bytes = 4096;

  location_reader(file_system& fs, const std::string& directory)
      : fs_(fs), directory_(directory) {}

  /// The result is valid until the next call.
  result<std::string_view> read(const replication::record_location& location);

private:
  result<std::string_view>
  try_to_read(const replication::record_location& location);

  file_system& fs_;
  const std::string& directory_;
  std::unique_ptr<file> file_;
  std::uint32_t file_number_ = 0;
  std::string path_;
  std::string buffer_;
  std::uint64_t begin_ = 0;
};

} // namespace troupe::disk
