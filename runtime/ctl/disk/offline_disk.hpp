#pragma once

#include <cstddef>
#include <string>

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/runtime/log/directory_lock.hpp>
#include <troupe/runtime/log/identity_file.hpp>
#include <troupe/runtime/log/overlay_file_system.hpp>
#include <troupe/runtime/log/partition_state_files.hpp>

namespace troupe::ctl {

/// The epoch of the saved state from which the partition must resume, if any.
inline epoch awaited_state(const assignment& a) {
  return a.stage == stage::pausing   ? a.epoch
         : a.stage == stage::running ? epoch{}
                                     : a.source_epoch;
}

/// Calls `f` with the region, number and `awaited_state` of each partition that
/// is not durable.
template <class F>
void each_in_memory(const shard_map& map, F f) {
  for (const auto& [id, region] : map.regions())
    if (!region.settings.durable())
      for (partition_id p = 0; p < region.partitions.size(); ++p)
        f(region, p, awaited_state(region.partitions[p]));
}

/// A read-only view of a stopped node's data directory, as a start sees it.
///
/// Errors: throws `failure`.
class offline_disk {
public:
  explicit offline_disk(const std::string& directory);

  const disk::directory_lock& lock() const { return lock_; }
  const disk::identity& who() const { return who_; }

  /// Copies the saved states of non-durable partitions, if they have exactly
  /// the epoch that the map awaits. Returns their number.
  std::size_t copy_saved_states(disk::partition_state_files& to,
                                const shard_map& map) const;

private:
  disk::result<disk::directory_lock> real_lock_; // fails on a read-only disk
  disk::overlay_file_system files_{disk::posix_file_system()};
  disk::directory_lock lock_;
  disk::identity who_;
};

/// Null if the map lacks the node, or its id has been reused.
const node_record* node_of(const offline_disk& disk, const shard_map& map);

} // namespace troupe::ctl
