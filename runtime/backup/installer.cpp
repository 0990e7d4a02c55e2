#include <troupe/runtime/backup/installer.hpp>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::backup {

// An empty partition may have stored its subscribers, or the definitions of its
// views.
static bool holds_data(const replication::chunked_snapshot& first) try {
  std::string_view state = *first.bytes();
  bool has_data = !first.is_whole();
  for (replication::wire_field field; take_field(state, field);) {
    bool is_harmless =
        field.bytes.empty() || field.bytes == entities::list_header;
    if (!is_harmless)
      storage::each_write_in(field, [&](entities::table in, auto, auto) {
        bool is_own =
            in == entities::table::meta || in == entities::table::topics;
        (is_own ? is_harmless : has_data) = true;
      });
    has_data = has_data || !is_harmless;
  }
  return has_data;
} catch (const std::runtime_error&) { // the state of a partition actor
  return true;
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
    if (holds_data(node.log.image_of(key).stream()(replication::piece_bytes)))
      throw std::runtime_error{view.name_of(key) + " already holds data"};
  }
}

bool is_loading(const local_node& node) {
  if (auto* applier = node.log.applier(); applier && !applier->error().empty())
    throw std::runtime_error{applier->error()};
  return !node.log.loading().empty();
}

void installer::add(const local_node& node, const proto::StatePiece& piece) {
  auto key = partition_in(piece);
  if (piece.offset() == 0) {
    key_ = key;
    pieces_ = {};
  }
  if (key != key_ || !pieces_.add(piece.offset(), piece.total(), piece.bytes()))
    throw std::runtime_error{"a piece of the partition is missing"};
  replication::piece_place place{pieces_.buffer_offset(),
                                 pieces_.is_complete()};
  auto state = *pieces_.take();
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
  if (place.is_last)
    put_last_entry(state, last);
  node.replication().install(
      {key, last, std::make_shared<const std::string>(std::move(state)), true,
       place});
  node.sync();
  if (place.is_last && node.log.last(key) != last)
    throw std::runtime_error{
        "the pieces of the partition have come too slowly"};
}

} // namespace troupe::backup
