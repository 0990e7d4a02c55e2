#pragma once

#include <troupe/runtime/backup/local_node.hpp>

namespace troupe::backup {

/// One node's part of a backup: images of the partitions that it owns, taken
/// while it holds their output. [INV-STORE-4]
///
/// Threads: one at a time.
class local_cut {
public:
  /// The hold ends by itself after `hold_max`.
  local_cut(const local_node& node, std::chrono::milliseconds hold_max);

  /// Adds the image of a partition that does not run, if it can be read.
  void add_stopped(partition_key key);
  /// Lists the partitions.
  proto::StorageReply summary() const;
  /// Ends the hold. Throws unless it and the ownerships have lasted until now.
  proto::StorageReply release();
  /// The pieces of a partition must be read in order.
  proto::StorageReply read(const proto::StatePiece& wanted);
  /// As `log_applier::retain_files`, for the entries after this cut.
  void retain_later_entries(bool is_saved) const;

  /// The log files that have been added since the cut.
  std::uint64_t files_since() const {
    return node_.log.events().newest_file() - newest_file_;
  }

  boot_time used_at{};

private:
  const local_node& node_;
  const node_view view_;
  const std::uint64_t newest_file_;
  cut_participant participant_;
  std::future<void> releasing_;
  std::optional<std::promise<void>> hold_; // its destruction ends the hold
  std::map<partition_key, storage::partition_image> images_;
  struct reading {
    partition_key key;
    storage::image_stream stream;
    std::uint64_t offset = 0;
  };
  std::optional<reading> reading_;
};

} // namespace troupe::backup
