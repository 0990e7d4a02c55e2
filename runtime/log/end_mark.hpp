#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe::disk {

/// Records a log's extent in a file beside its directory. Checksums alone
/// cannot detect the loss of the log's tail, or of a whole file at either end.
///
/// The mark is written after the log and is not synced. It may be stale, torn
/// or missing, and then proves less or nothing, but it is never ahead.
///
/// file: magic "troupeEM" | 16 bytes cluster | u64 node | u64 oldest segment
///       | u64 next batch | u32 crc32c of all before
///
/// Errors:  none; a failed write is skipped.
/// Threads: one.
class end_mark {
public:
  struct extent {
    std::uint64_t oldest = 0;
    std::uint64_t next_batch = 0;
  };

  end_mark(file_system& fs, std::string path, const uuid& cluster,
           node_id node);

  const std::string& path() const { return path_; }
  /// Returns nothing unless there is a valid mark of this log.
  std::optional<extent> read() const;
  /// All batches before `next_batch` must be durable.
  bool write(extent range);
  /// Call it before dropping a segment, so that a crash restores no older mark.
  void write_durably(extent range);

private:
  std::string encode(extent range) const;

  file_system& fs_;
  std::string path_;
  std::string head_;
  std::unique_ptr<file> out_;
};

} // namespace troupe::disk
