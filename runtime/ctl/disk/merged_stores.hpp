#pragma once

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe::ctl {

/// Throws unless the directory's store has the data of its log's checkpoints.
/// Otherwise a checkpoint without data could replace an intact replica.
void check_store(const disk::event_log& log, const std::string& directory);

/// A recovered log may have checkpoints of other nodes, or end before an entity
/// store does. This copies the data of such partitions from a store to the log.
/// The first data directory is that of the log's node.
///
/// Errors: throws `failure`. A store that cannot be read is named and skipped.
void merge_stores(disk::event_log& log,
                  const std::vector<std::string>& directories,
                  const shard_map& map);

} // namespace troupe::ctl
