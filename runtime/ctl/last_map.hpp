#pragma once

#include <list>
#include <string>

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/runtime/ctl/node_logs.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe::ctl {

/// What a node's disk knows of the cluster in which it has run last.
struct last_map {
  /// Throws `failure`.
  last_map(const disk::directory_lock& lock, const disk::identity& who,
           const node_logs& logs, const std::list<other_disk>& others);

  /// Whether a log with that end knows more.
  bool is_behind(log_end other) const {
    return is_lost() ? other.second >= map.version() : other > end;
  }
  /// The log is of no use: `map` has no more than the newest list of regions.
  bool is_lost() const { return !why_lost.empty(); }
  /// Greater than every epoch that the lost nodes may have given.
  log_index index_above(const disk::event_log& events) const;

  shard_map map;
  log_end end;
  raft::term term;
  std::string why_lost;
};

} // namespace troupe::ctl
