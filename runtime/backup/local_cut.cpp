#include <troupe/runtime/backup/local_cut.hpp>

namespace troupe::backup {

local_cut::local_cut(const local_node& node, std::chrono::milliseconds hold_max)
    : node_(node), view_(node.view()) {
  node.replication().hold_commits();
  has_lasted_ =
      std::async(std::launch::async,
                 [&node, hold_max, ended = hold_.emplace().get_future()] {
                   auto status = ended.wait_for(hold_max);
                   node.replication().release_commits();
                   return status == std::future_status::ready;
                 });
  for (auto [key, at] : view_.owned)
    if (images_.emplace(key, node.log.image_of(key))
            .first->second.summary()
            .last()
            .epoch
        != at)
      throw temporary_error{view_.name_of(key) + " is moving"};
}

proto::StorageReply local_cut::summary() const {
  proto::StorageReply reply;
  reply.set_map_version(view_.map.version().value);
  for (auto& [key, image] : images_) {
    auto& mark = *reply.add_marks();
    mark.set_region(key.region.value);
    mark.set_partition(key.partition);
    mark.set_node(node_.id().value);
  }
  return reply;
}

proto::StorageReply local_cut::release() {
  hold_.reset();
  if (!has_lasted_.valid() || !has_lasted_.get())
    throw temporary_error{"some node was too slow for the barrier"};
  auto now = node_.view();
  if (!now.has_lease)
    throw temporary_error{"the node has no quorum"};
  if (now.owned != view_.owned)
    throw temporary_error{"partitions are moving"};
  proto::StorageReply reply;
  reply.set_map_version(now.map.version().value);
  return reply;
}

proto::StatePiece local_cut::read(const proto::StatePiece& wanted) {
  constexpr std::size_t piece_bytes = 4u << 20;
  auto key = partition_in(wanted);
  if (!being_read_ || being_read_->first != key) {
    being_read_.reset();
    being_read_.emplace(key, images_.at(key).state());
  }
  proto::StatePiece piece;
  piece.set_total(being_read_->second.size());
  piece.set_bytes(being_read_->second.substr(wanted.offset(), piece_bytes));
  if (wanted.offset() + piece_bytes >= piece.total())
    being_read_.reset();
  return piece;
}

} // namespace troupe::backup
