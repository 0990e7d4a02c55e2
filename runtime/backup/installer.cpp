#include <troupe/runtime/backup/installer.hpp>

#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::backup {

static bool holds_data(std::string_view state) {
  for (replication::wire_field field; take_field(state, field);)
    if (!field.bytes.empty() && field.bytes != entities::list_header)
      return true;
  return false;
}

void check_empty(const local_node& node, const proto::StorageRequest& request) {
  node.sync();
  auto view = node.view();
  for (auto& mark : request.marks()) {
    auto key = partition_in(mark);
    auto* row = view.map.find(key);
    auto last = node.log.last(key);
    if (!row || last.index == 0
        || (row->awaits_restore() && last.epoch > row->epoch))
      continue; // the latter is from an interrupted restore
    if (holds_data(node.log.image_of(key).state()))
      throw std::runtime_error{view.name_of(key) + " already holds data"};
  }
}

void installer::add(const local_node& node, const proto::StatePiece& piece) {
  auto key = partition_in(piece);
  if (piece.offset() == 0)
    *this = {};
  else if (key != key_ || piece.offset() != state_.size())
    throw std::runtime_error{"a piece of the partition is missing"};
  key_ = key;
  state_ += piece.bytes();
  if (state_.size() < piece.total())
    return;
  auto state = std::exchange(state_, {});
  if (!node.wait_until(std::chrono::seconds{10}, [&] {
        auto view = node.view();
        auto* row = view.map.find(key);
        return view.map.version().value >= piece.epoch() && row
               && row->awaits_restore() && row->quarantined;
      }))
    throw std::runtime_error{node.view().name_of(key)
                             + " does not await a restore"};
  if (node.view().map.restore_began() > piece.epoch())
    throw std::runtime_error{"another restore has begun"};
  if (node.log.is_full())
    throw std::runtime_error{"the disk is full"};
  // Replicas accept only entries beyond those that they know as committed. The
  // epoch exceeds the numbers of an empty partition and of earlier attempts.
  replication::entry_id last{epoch{piece.epoch()}, piece.epoch()};
  replication::put_number_field(state, proto::KeptState::kNumberFieldNumber,
                                last.index);
  replication::put_number_field(state, proto::KeptState::kEpochFieldNumber,
                                last.epoch.value);
  node.replication().install(
      key, last, std::make_shared<const std::string>(std::move(state)));
  node.sync();
}

} // namespace troupe::backup
