#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe::disk {

/// How far a log has come, in a file beside its directory. A log that has lost
/// its end, or a whole file at either end, is sound by its own checksums.
///
/// The mark follows the log and is not synced, so it may be behind, torn or
/// missing: then it proves less, or nothing. It is never ahead.
///
/// file: magic "troupeEM" | 16 bytes cluster | u64 node | u64 oldest segment
///       | u64 next batch | u32 crc32c of all before
///
/// Errors:  none: what cannot be written is not.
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
  /// None: there is no mark of this log.
  std::optional<extent> read() const;
  /// All batches before the next one are durable.
  bool write(extent now);
  /// Before a segment is dropped: no earlier mark comes back after a crash.
  void write_durably(extent now);

private:
  std::string encode(extent what) const;

  file_system& fs_;
  std::string path_;
  std::string head_;
  std::unique_ptr<file> out_;
};

} // namespace troupe::disk
