#include <troupe/cluster/node/map_snapshots.hpp>
#include <troupe/cluster/raft/codec.hpp>

namespace troupe {

// One entry may change thousands of partitions, and each start and newcomer
// goes through all since the last snapshot.
bool map_snapshots::is_snapshot_due() const {
  constexpr std::size_t changes_each = 4; // pay for a partition's share of it
  auto every = node_.settings().snapshot_every;
  if (node_.applied().value - snapshot_at_.value >= every)
    return true;
  return changes_ >= every && changes_ >= changes_each * node_.map.partitions();
}

void map_snapshots::take_snapshot() {
  proto::MapSnapshot snapshot;
  node_.map.save(snapshot);
  saving_meta_ = node_.raft.given();
  saving_bytes_ =
      std::make_shared<const std::string>(snapshot.SerializeAsString());
  saving_ = true;
  changes_ = 0;
  node_.emit(save_snapshot{saving_meta_, saving_bytes_});
}

void map_snapshots::snapshot_saved(log_index at) {
  saving_ = false;
  snapshot_at_ = std::max(snapshot_at_, at);
  node_.raft.snapshot_taken(at);
}

void map_snapshots::snapshot_failed() {
  saving_ = false;
  snapshot_at_ = std::max(snapshot_at_, saving_meta_.index);
}

void map_snapshots::send_chunks(boot_time now) {
  constexpr std::size_t chunk_bytes = 256u << 10;
  for (auto& [to, meta, offset] : sender_.due(now)) {
    auto& bytes = *being_sent_.at(meta.index);
    sender_.sending(to, meta.index, bytes.size());
    proto::SnapshotChunk chunk;
    raft::to_proto(meta, *chunk.mutable_meta());
    chunk.set_term(node_.leadership.term.value);
    chunk.set_offset(offset);
    chunk.set_total(bytes.size());
    chunk.set_data(bytes.substr(offset, chunk_bytes));
    node_.send(to, frame_kind::snapshot_chunk, chunk);
  }
}

void map_snapshots::begin_sending(boot_time now, node_id to,
                                  log_index at_least) {
  if (!saving_bytes_ || saving_meta_.index < at_least || saving_)
    take_snapshot();
  being_sent_.try_emplace(saving_meta_.index, saving_bytes_);
  sender_.offer(saving_meta_);
  sender_.want(to, saving_meta_.index, now);
  send_chunks(now);
}

void map_snapshots::on(boot_time now, node_id from,
                       const proto::SnapshotTaken& m) {
  auto whole = sender_.taken(from, log_index{m.index()}, m.next_offset(), now);
  if (!whole)
    return send_chunks(now);
  if (auto offer = node_.raft.offer_snapshot(from, *whole))
    node_.send_raft(*offer);
  node_.raft.snapshot_sent(from, true, whole->index);
}

void map_snapshots::tick(boot_time now) {
  send_chunks(now);
  for (auto& [to, at] : sender_.take_silent(now))
    node_.raft.snapshot_sent(to, false, at);
  auto oldest = sender_.oldest();
  being_sent_.erase(being_sent_.begin(), oldest
                                             ? being_sent_.find(oldest->index)
                                             : being_sent_.end());
}

void map_snapshots::on(boot_time now, node_id from,
                       const proto::SnapshotChunk& m) {
  auto progress = receiver_.add(m, now);
  if (!progress)
    return;
  if (progress->whole) {
    node_.emit(store_snapshot{progress->whole->meta, progress->whole->bytes});
    return; // acknowledged when it is durable
  }
  proto::SnapshotTaken taken;
  taken.set_index(m.meta().index());
  taken.set_next_offset(progress->next);
  node_.send(from, frame_kind::snapshot_taken, taken);
}

void map_snapshots::snapshot_stored(log_index at) {
  receiver_.stored(at);
  auto* whole = receiver_.find(at);
  if (whole && node_.leader()) {
    proto::SnapshotTaken taken;
    taken.set_index(at.value);
    taken.set_next_offset(whole->bytes->size());
    node_.send(node_.leader(), frame_kind::snapshot_taken, taken);
  }
}

} // namespace troupe
