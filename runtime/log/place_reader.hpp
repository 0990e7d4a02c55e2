#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/cluster/keep/book.hpp>
#include <troupe/runtime/log/file_system.hpp>

namespace troupe::disk {

/// Reads places in the files of a log of events: those that follow each other
/// in growing parts.
///
/// Errors:  `corrupt` for what two reads do not give as it was written; others
///          are the process's fault.
/// Threads: one.
class place_reader {
public:
  /// To read so much more costs no more than another read.
  static constexpr std::size_t near_bytes = 4096;

  place_reader(file_system& fs, const std::string& directory)
      : fs_(fs), directory_(directory) {}

  /// Until the next call.
  result<std::string_view> read(const keep::place& what);

private:
  result<std::string_view> try_to_read(const keep::place& what);

  file_system& fs_;
  const std::string& directory_;
  std::unique_ptr<file> file_;
  std::uint32_t number_ = 0;
  std::string path_;
  std::string part_;
  std::uint64_t begin_ = 0;
};

} // namespace troupe::disk
