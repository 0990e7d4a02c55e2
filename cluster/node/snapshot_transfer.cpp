#include <troupe/cluster/node/snapshot_transfer.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/raft/codec.hpp>

namespace troupe {

namespace {
constexpr boot_time give_up_after = std::chrono::seconds{10};
} // namespace

auto snapshot_receiver::add(const proto::SnapshotChunk& chunk, boot_time now)
    -> std::optional<progress> {
  auto meta = raft::from_proto(chunk.meta());
  if (!meta || chunk.total() > bytes_max || chunk.offset() > chunk.total()
      || chunk.data().size() > chunk.total() - chunk.offset())
    return std::nullopt;
  if (refused_at_ && now - *refused_at_ > give_up_after) {
    whole_.reset();
    refused_at_.reset();
  }
  if (whole_ && whole_->meta == *meta) {
    if (!stored_)
      return std::nullopt; // answered when it is durable
    return progress{whole_->bytes->size(), {}};
  }
  if (!meta_ || *meta_ != *meta) {
    auto newest = std::pair{term_, meta_ ? meta_->index : raft::log_index{}};
    if (std::pair{raft::term{chunk.term()}, meta->index} < newest)
      return std::nullopt; // of an older leader, or sent before
    meta_ = std::move(*meta);
    bytes_ = {};
  }
  term_ = raft::term{chunk.term()};
  bytes_.add(chunk.offset(), chunk.total(), chunk.data());
  if (!bytes_.is_complete())
    return progress{bytes_.next_offset(), {}};
  whole_ = {*meta_, bytes_.take()};
  stored_ = false;
  refused_at_.reset();
  bytes_ = {};
  meta_.reset();
  return progress{whole_->bytes->size(), whole_};
}

void snapshot_receiver::stored(raft::log_index at) {
  stored_ = whole_ && whole_->meta.index == at;
}

void snapshot_receiver::refused(raft::log_index at, boot_time now) {
  if (whole_ && !stored_ && whole_->meta.index == at)
    refused_at_ = now;
}

auto snapshot_receiver::find(raft::log_index at) const -> const complete* {
  return whole_ && stored_ && whole_->meta.index == at ? &*whole_ : nullptr;
}

} // namespace troupe
