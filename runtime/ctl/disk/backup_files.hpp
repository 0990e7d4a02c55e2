#pragma once

#include <string>
#include <string_view>

#include <troupe/proto/backup.pb.h>
#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

/// The folder of one backup: a file for each partition, and a manifest.
///
/// Errors: throws `failure`, naming the file.
class backup_files {
public:
  /// The folder must be empty or absent.
  static backup_files create(const std::string& directory);
  /// Reads the manifest, and checks every file against it.
  static backup_files verify(const std::string& directory);

  /// Writes the next partition of the manifest's last region.
  void add(std::string_view state);
  /// Writes the manifest, which completes the backup.
  void finish();
  std::string read(int region, int partition) const;

  std::uint64_t partitions() const { return partitions_; }
  std::uint64_t bytes() const { return bytes_; }

  proto::BackupManifest manifest;

private:
  explicit backup_files(std::string directory)
      : directory_(std::move(directory)) {}
  std::string path_of(int region, int partition) const;
  void read_manifest();

  std::string directory_;
  std::uint64_t partitions_ = 0;
  std::uint64_t bytes_ = 0;
};

} // namespace troupe::ctl
