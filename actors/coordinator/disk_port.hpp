#pragma once

#include <string>
#include <vector>

#include <troupe/cluster/node/effects.hpp>
#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/state_store.hpp>

namespace troupe {

/// A node's disk, as the coordinator sees it: takes the effects that are for
/// it. Each call returns at once, and what it began ends in a `disk_done`.
///
/// Threads: called on the coordinator's.
class disk_port {
public:
  virtual ~disk_port() = default;

  /// Log entries. Ends in `persisted`, with the batch's id.
  virtual void perform(const persist& what) = 0;
  /// Of this node's own map. Ends in `snapshot_saved`, with its index.
  virtual void perform(const save_snapshot& what) = 0;
  /// Of the leader's. Ends in `snapshot_stored`, with its index.
  virtual void perform(const store_snapshot& what) = 0;

  // States of partitions, in order. A region's name is its files' name.

  /// Ends in `state_kept`, or in `state_refused`.
  virtual void perform(const keep_on_disk& what, const std::string& region) = 0;
  virtual void perform(const drop_from_disk& what,
                       const std::string& region) = 0;
  /// Those of all other regions than these. Ends in nothing.
  virtual void drop_states_except(std::vector<std::string> /*regions*/) {}
  /// Ends in `state_read`.
  virtual void perform(const read_from_disk& what,
                       const std::string& region) = 0;
  /// Whether an earlier start left one here. Said at once.
  virtual bool has_state(partition_key key, const std::string& region,
                         epoch at) const = 0;

  /// Of durable partitions. What these have counts as a state, for the
  /// functions above too.
  virtual replication::entry_log& log() = 0;
  virtual replication::state_store& store() = 0;
};

} // namespace troupe
