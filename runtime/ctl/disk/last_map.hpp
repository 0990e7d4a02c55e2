#pragma once

#include <list>
#include <string>

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/runtime/ctl/disk/node_logs.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe::ctl {

/// The shard map on a node's disk, from the last cluster that it ran in.
struct last_map {
  /// Throws `failure`.
  last_map(const disk::directory_lock& lock, const disk::identity& who,
           const node_logs& logs, const std::list<offline_disk>& others);

  /// Whether a Raft log with that end is newer.
  bool is_behind(log_end other) const {
    return is_lost() ? other.second >= map.version() : other > end;
  }
  /// The Raft log is unusable, so `map` has only the newest list of regions.
  bool is_lost() const { return !why_lost.empty(); }
  /// Greater than every epoch that the lost nodes may have assigned.
  log_index index_above(const disk::event_log& events) const;

  shard_map map;
  log_end end;
  raft::term term;
  std::string why_lost;
};

} // namespace troupe::ctl
