#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include <troupe/cluster/replication/snapshot_schedule.hpp>
#include <troupe/cluster/replication/state_store.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe {
class partition_runtime;
}

namespace troupe::replication {

/// A standby cannot follow, through no fault of the program.
struct entries_missing : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Rebuilds an actor's state from a snapshot and log entries, before its start
/// or as a standby. All functions throw if the data cannot be applied.
///
/// Threads: the partition's.
class recovery {
public:
  explicit recovery(partition_runtime& self) : self_(self) {}

  void load(const partition_state& stored);
  /// Loads the result of `state_store::reference`.
  void load_reference(const state_store& store, std::string_view reference);
  /// For a standby.
  void load_replica(const state_store& store);
  void follow(std::string records);
  bool has_loaded_replica() const { return has_loaded_replica_; }

  std::string take_topics() { return std::move(topics_); }
  entry_id last() const { return last_; }
  const snapshot_schedule& sizes() const { return sizes_; }

private:
  void replay(proto::KeptEvents& entry);
  void remember(const proto::KeptCommand& command);

  partition_runtime& self_;
  entry_id last_;
  snapshot_schedule sizes_;
  std::string topics_; // the previous owner's table
  bool has_loaded_replica_ = false;
  std::vector<std::string> early_records_; // received before that
};

} // namespace troupe::replication
