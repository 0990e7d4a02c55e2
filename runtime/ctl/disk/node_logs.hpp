#pragma once

#include <filesystem>
#include <functional>
#include <list>
#include <set>
#include <string>

#include <troupe/runtime/ctl/disk/offline_disk.hpp>
#include <troupe/runtime/log/raft_store.hpp>

namespace troupe::ctl {

using log_end = std::pair<raft::term, log_index>;

bool is_group_member(const disk::identity& who);
disk::store_settings settings_for(const disk::identity& who);

/// Opens the log as a node's start would, so it fails if the log's end is lost.
disk::result<disk::opened_store> open_log(const disk::directory_lock& lock,
                                          const disk::identity& who);
log_end end_of(const disk::opened_store& opened);

/// Creates a subdirectory for the node's files from before a recovery. `disks`:
/// the nodes whose events were merged.
std::filesystem::path set_aside(const disk::directory_lock& lock,
                                const std::set<node_id>& disks);

/// The Raft logs in a node's directory: of its cluster, and of the clusters
/// that it was recovered from. A recovery counts once the node has started.
///
/// Errors: throws `failure`.
class node_logs {
public:
  node_logs(const disk::directory_lock& lock, const disk::identity& who);

  /// Opens the log of the last cluster in which the node has run.
  disk::result<disk::opened_store> open_last() const {
    return open_log(*lock_, *who_);
  }
  /// The nodes whose events recoveries have merged since that run.
  const std::set<node_id>& disks() const { return disks_; }
  /// The directories that recoveries have set aside, before or after that run.
  const std::list<offline_disk>& earlier() const { return earlier_; }
  const std::set<const offline_disk*>& since_start() const {
    return since_start_;
  }

  /// Refuses a disk of another cluster or with a newer log, because only the
  /// newest map has the last replica sets. Returns true if the disk may be
  /// newer than this node's was at an earlier recovery.
  bool check(const offline_disk& other,
             const std::function<bool(log_end)>& is_newer) const;

private:
  std::list<offline_disk> earlier_; // the oldest first
  const disk::directory_lock* lock_;
  const disk::identity* who_;
  std::set<node_id> disks_;
  std::set<const offline_disk*> since_start_;
};

} // namespace troupe::ctl
