#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <troupe/proto/backup.pb.h>

namespace troupe::ctl {

using piece_sink = std::function<void(std::string_view)>;

/// One consistent cut, from a single backup or from a chain.
struct saved_cut {
  proto::BackupManifest manifest; // its files give the partitions' sizes
  /// Reads a partition's KeptState. Throws `failure`, naming the file, at the
  /// latest after the last piece.
  std::function<void(int region, int partition, const piece_sink&)> read;
  /// So many partitions are worth reading at once.
  std::size_t readers = 1;

  std::uint64_t partitions() const;
  std::uint64_t bytes() const;
};

// These two throw `failure`.
[[noreturn]] void refuse_backup(const std::string& path,
                                const std::string& defect);
void check_format(const std::string& path, std::uint32_t found,
                  std::uint32_t newest);

inline constexpr const char* bad_file_hint =
    "copy the backup again, or use another one";

} // namespace troupe::ctl
