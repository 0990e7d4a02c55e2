#pragma once

#include <troupe/runtime/ctl/disk/saved_cut.hpp>

namespace troupe::ctl {

/// The folder of a single backup (format 1): a file for each partition, and a
/// manifest.
///
/// Errors:  throws `failure`, naming the file.
/// Threads: any.
class backup_files {
public:
  explicit backup_files(std::string directory)
      : directory_(std::move(directory)) {}

  /// The folder must be empty or absent.
  void create() const;
  /// Writes the pieces that `produce` passes to its argument.
  proto::BackupManifest::File
  add(int region, int partition,
      const std::function<void(const piece_sink&)>& produce) const;
  /// Writes the manifest, which completes the backup.
  void finish(proto::BackupManifest manifest) const;

  saved_cut open() const;

private:
  std::string path_of(int region, int partition) const;

  std::string directory_;
};

} // namespace troupe::ctl
