#pragma once

#include <troupe/runtime/ctl/backup/saved_cut.hpp>
#include <troupe/runtime/ctl/store/backup_store.hpp>

namespace troupe::ctl {

/// The folder of a single backup (format 1): a file for each partition, and a
/// manifest.
///
/// Errors:  throws `failure`, naming the file.
/// Threads: any.
class backup_files {
public:
  explicit backup_files(store_ptr store) : store_(std::move(store)) {}

  static constexpr const char* manifest_name = "manifest.json";

  /// The folder must be empty or absent.
  void create() const;
  /// Writes the pieces that `produce` passes to its argument.
  proto::BackupManifest::File
  add(int region, int partition,
      const std::function<void(const piece_sink&)>& produce) const;
  /// Writes the manifest, which completes the backup.
  void finish(proto::BackupManifest manifest) const;

  /// Takes the folder's listing.
  saved_cut open(const std::vector<stored_file>& files) const;

private:
  store_ptr store_;
};

} // namespace troupe::ctl
