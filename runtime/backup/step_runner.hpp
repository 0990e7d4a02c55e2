#pragma once

#include <troupe/runtime/backup/installer.hpp>
#include <troupe/runtime/backup/local_cut.hpp>

namespace troupe::backup {

/// Runs the steps that are addressed to this node. A node takes part in a few
/// backups, one restore and one compaction at a time; a further backup or
/// restore makes the least recent one fail.
///
/// Threads: one.
class step_runner {
public:
  explicit step_runner(const local_node& node) : node_(node) {}

  /// Throws if the step fails.
  proto::StorageReply run(const proto::StorageRequest& request);
  /// Releases the files of a backup whose troupectl has gone silent.
  void expire();

private:
  proto::StorageReply describe() const;
  proto::StorageReply command(const proto::MapCommand& command) const;
  proto::StorageReply hold(const proto::StorageRequest& request);
  local_cut& cut_of(const proto::StorageRequest& request);
  proto::StorageReply compact(const proto::StorageRequest& request);

  const local_node& node_;
  std::map<std::uint64_t, local_cut> cuts_; // by session
  installer installer_;
  std::shared_future<proto::StorageReply> compaction_;
  std::pair<std::uint64_t, int> compaction_step_;
};

} // namespace troupe::backup
