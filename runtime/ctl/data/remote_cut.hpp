#pragma once

#include <troupe/cluster/replication/log_record.hpp>
#include <troupe/runtime/ctl/data/storage_client.hpp>

namespace troupe::ctl {

/// A cut whose images the nodes keep for as long as this object exists.
///
/// Errors: throws `failure`.
class remote_cut {
public:
  struct partition {
    int region; // an index of the manifest's regions
    proto::PartitionMark mark;

    replication::entry_id last() const {
      return {epoch{mark.epoch()}, mark.number()};
    }
  };
  struct piece {
    std::string_view bytes;
    bool starts_state; // otherwise it continues the previous piece, or `after`
    bool is_last;
  };
  /// Reads the entries `after` this one if the node has them, else the whole
  /// state.
  using reader = std::function<void(replication::entry_id after,
                                    const std::function<void(piece)>&)>;

  /// Waits for a consistent cut. If it `follows`, nodes retain the later
  /// entries.
  remote_cut(session& with, bool follows);
  remote_cut(const remote_cut&) = delete;
  remote_cut& operator=(const remote_cut&) = delete;
  ~remote_cut();

  /// Without files.
  const proto::BackupManifest& manifest() const { return manifest_; }
  const std::vector<partition>& partitions() const { return partitions_; }
  /// Calls `copy` for each partition, on one thread for each node.
  void
  copy_all(const std::function<void(const partition&, const reader&)>& copy);
  /// The cut has reached its destination.
  void saved() { is_saved_ = true; }
  /// Tells the cluster so, and within which time a follower will again.
  void record(std::chrono::milliseconds interval);

private:
  using step = proto::StorageRequest;

  proto::StorageReply take_cut();
  void read(storage_client& from, const partition& part,
            replication::entry_id after, const std::function<void(piece)>& use);

  session& with_;
  storage_client cluster_;
  const bool follows_;
  bool is_saved_ = false;
  proto::BackupManifest manifest_;
  std::vector<partition> partitions_;
  std::atomic<std::uint64_t> copied_bytes_{0};
};

} // namespace troupe::ctl
