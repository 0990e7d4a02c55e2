#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <troupe/runtime/ctl/disk/node_logs.hpp>
#include <troupe/runtime/log/salvaged_log.hpp>

namespace troupe::ctl {

/// The event log that a recovery produces: the best replica of each partition
/// on any disk, or one assembled from damaged replicas.
///
/// Errors: throws `failure`. The merge can be repeated.
class merged_events {
public:
  /// Merges into the node's own log or, if that is damaged, into a new log in
  /// `aside`. `map` identifies deleted regions, and must outlive this object.
  merged_events(const disk::directory_lock& lock, const disk::identity& who,
                const node_logs& logs, const std::string& aside,
                const shard_map& map);

  /// Returns the number of partitions for which that disk had a better replica.
  std::size_t add(const offline_disk& other);
  /// Call it after the last `add`: one disk may fill the holes of another.
  void close_holes();

  const disk::event_log& log() const { return *log_; }
  bool is_new() const { return is_new_; }
  /// Nodes whose logs have holes.
  std::set<node_id> damaged() const;
  /// Whether that node's disk cannot prove the partition complete in `log`.
  bool may_lack(node_id node, partition_key key) const;
  /// No disk can prove it.
  bool all_may_lack(partition_key key) const;

private:
  struct salvaged {
    node_id node; // zero if it was replaced before the last start
    disk::salvaged_log events;
  };

  const disk::event_log& salvage(const std::string& directory,
                                 const disk::identity& who, node_id node);
  void note_ends(node_id node, const disk::event_log& intact);
  void add_replaced(const node_logs& logs, const disk::identity& who,
                    node_id node);
  std::size_t take_newer(const disk::event_log& from);

  const shard_map& map_;
  std::unique_ptr<disk::event_log> log_;
  bool is_new_ = false;
  std::vector<std::string> directories_;
  std::list<salvaged> salvaged_;
  std::map<node_id, std::map<partition_key, replication::entry_id>>
      intact_ends_;
};

} // namespace troupe::ctl
