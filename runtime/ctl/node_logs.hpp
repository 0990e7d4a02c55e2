#pragma once

#include <filesystem>
#include <functional>
#include <list>
#include <set>
#include <string>

#include <troupe/runtime/ctl/other_disk.hpp>
#include <troupe/runtime/log/raft_store.hpp>

namespace troupe::ctl {

using log_end = std::pair<raft::term, log_index>;

bool is_of_group(const disk::identity& who);
disk::store_settings settings_for(const disk::identity& who);

/// As a start would find it: not if it has lost its end.
disk::result<disk::opened_store> open_log(const disk::directory_lock& lock,
                                          const disk::identity& who);
log_end end_of(const disk::opened_store& opened);

/// Makes a directory within that of a node, for what it has before a recovery.
/// `disks`: the nodes whose events it has got.
std::filesystem::path set_aside(const disk::directory_lock& lock,
                                const std::set<node_id>& disks);

/// The raft logs in a node's directory: of its cluster, and of those that it
/// was recovered from. A recovery counts once the node has been started.
///
/// Errors: throws `failure`.
class node_logs {
public:
  node_logs(const disk::directory_lock& lock, const disk::identity& who);

  /// That of the last cluster in which the node has run.
  disk::result<disk::opened_store> open_last() const {
    return open_log(*lock_, *who_);
  }
  /// Whose events it has got from recoveries since.
  const std::set<node_id>& disks() const { return disks_; }
  /// What recoveries have set aside; those since that run, too.
  const std::list<other_disk>& earlier() const { return earlier_; }
  const std::set<const other_disk*>& since_start() const {
    return since_start_;
  }

  /// Refuses the disk of another cluster, and one with a newer log: only the
  /// newest map knows who kept a partition last. True: it may know more than
  /// this node did at an earlier recovery.
  bool check(const other_disk& other,
             const std::function<bool(log_end)>& is_newer) const;

private:
  std::list<other_disk> earlier_; // the oldest first
  const disk::directory_lock* lock_;
  const disk::identity* who_;
  std::set<node_id> disks_;
  std::set<const other_disk*> since_start_;
};

} // namespace troupe::ctl
