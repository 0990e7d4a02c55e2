#pragma once

#include <memory>
#include <optional>
#include <string>

#include <troupe/cluster/chunk_assembler.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/raft/types.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// Assembles the snapshots that a `raft::snapshot_stream` sends.
///
/// Errors:  chunks that do not fit are ignored; the answer says where to go on.
/// Threads: none of its own.
class snapshot_receiver {
public:
  static constexpr std::uint64_t bytes_max = 1ull << 30;

  struct complete {
    raft::snapshot_meta meta;
    std::shared_ptr<const std::string> bytes;
  };

  /// The offset to ask for next, and the snapshot when it is whole. Nothing for
  /// a chunk that makes no sense.
  struct progress {
    std::uint64_t next = 0;
    std::optional<complete> whole;
  };
  std::optional<progress> add(const proto::SnapshotChunk& chunk, boot_time now);

  /// It is durable: an offer of it can be taken.
  void stored(raft::log_index at);
  /// It is not, and will not be: the next attempt counts.
  void refused(raft::log_index at, boot_time now);
  /// The stored one with this index.
  const complete* find(raft::log_index at) const;
  void clear() { *this = {}; }

private:
  std::optional<raft::snapshot_meta> meta_;
  raft::term term_; // of its sender
  chunk_assembler bytes_;
  std::optional<complete> whole_;
  bool stored_ = false;
  std::optional<boot_time> refused_at_; // `whole_`, by the disk
};

} // namespace troupe
