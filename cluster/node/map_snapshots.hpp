#pragma once

#include <troupe/cluster/group/snapshot_stream.hpp>
#include <troupe/cluster/node/node_context.hpp>
#include <troupe/cluster/node/snapshot_transfer.hpp>

namespace troupe {

/// Takes snapshots of the map, and transfers them to and from other nodes.
class map_snapshots {
public:
  explicit map_snapshots(node_context& node) : node_(node) {}

  void count_changes(std::size_t partitions) { changes_ += partitions; }
  void take_if_due() {
    if (!saving_ && is_snapshot_due())
      take_snapshot();
  }
  void snapshot_saved(log_index at);
  void snapshot_failed();
  void restored(log_index at) {
    snapshot_at_ = at;
    changes_ = 0;
  }
  bool is_saving() const { return saving_; }

  void begin_sending(boot_time now, node_id to, log_index at_least);
  void on(boot_time now, node_id from, const proto::SnapshotTaken& m);
  void tick(boot_time now);
  void stop_sending() { sender_.clear(); }
  auto progress_at(node_id to) const { return sender_.heard_at(to); }

  void on(boot_time now, node_id from, const proto::SnapshotChunk& m);
  void snapshot_stored(log_index at);
  void refused(boot_time now, log_index at) { receiver_.refused(at, now); }
  /// Null unless that snapshot has arrived completely.
  auto* received(log_index at) { return receiver_.find(at); }

private:
  bool is_snapshot_due() const;
  void take_snapshot();
  void send_chunks(boot_time now);

  node_context& node_;
  raft::snapshot_stream sender_;
  std::map<log_index, std::shared_ptr<const std::string>> being_sent_;
  snapshot_receiver receiver_;
  log_index snapshot_at_;   // newest snapshot of our own, durable or failed
  std::size_t changes_ = 0; // of partitions, since one was begun
  bool saving_ = false;
  raft::snapshot_meta saving_meta_;
  std::shared_ptr<const std::string> saving_bytes_;
};

} // namespace troupe
