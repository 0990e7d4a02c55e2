#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/proto/backup.pb.h>
#include <troupe/runtime/log/file_system.hpp>

namespace troupe::ctl {

using piece_sink = std::function<void(std::string_view)>;

/// One consistent cut, from a single backup or from a chain.
struct saved_cut {
  proto::BackupManifest manifest; // its files give the partitions' sizes
  /// Reads a partition's KeptState. Throws `failure`, naming the file, at the
  /// latest after the last piece.
  std::function<void(int region, int partition, const piece_sink&)> read;

  std::uint64_t partitions() const;
  std::uint64_t bytes() const;
};

// -- for both formats; these throw `failure`
// ------------------------------------

inline constexpr mode_t backup_file_mode = 0400;

[[noreturn]] void refuse_backup(const std::string& path,
                                const std::string& defect);
void check_format(const std::string& path, std::uint32_t found,
                  std::uint32_t newest);
std::unique_ptr<disk::file> open_backup_file(const std::string& path);
void make_backup_directory(const std::string& path);

} // namespace troupe::ctl
