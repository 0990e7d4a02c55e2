#include <troupe/cluster/node/state_transfer.hpp>

#include <algorithm>
#include <memory>

#include <troupe/cluster/assert.hpp>

namespace troupe {

// -- sender -------------------------------------------------------------------

static std::size_t size_of(const partition_state& x) {
  return x.present ? x.bytes->size() : 0;
}

state_sender::state_sender(std::size_t piece_bytes, std::size_t window_bytes)
    : piece_bytes_(piece_bytes), window_bytes_(window_bytes) {
  TROUPE_ASSERT(piece_bytes > 0, "pieces of {} bytes", piece_bytes);
}

std::vector<proto::State> state_sender::begin(send_state what) {
  auto key = what.key;
  auto& x =
      transfers_.insert_or_assign(key, transfer{std::move(what)}).first->second;
  std::vector<proto::State> out{next(x)};
  while (has_room(x))
    out.push_back(next(x));
  return out;
}

// An answer to what was sent before the state began anew may say too much: then
// more is on its way for a while.
std::vector<proto::State> state_sender::taken(node_id by,
                                              const proto::StateTaken& answer) {
  std::vector<proto::State> out;
  auto i = transfers_.find({region_id{answer.region()}, answer.partition()});
  if (i == transfers_.end() || i->second.what.to != by
      || i->second.what.epoch != epoch{answer.epoch()})
    return out;
  auto& x = i->second;
  if (answer.next_offset() == 0) {
    transfers_.erase(i);
    return out;
  }
  if (answer.next_offset() <= x.taken || answer.next_offset() > x.sent)
    return out;
  x.taken = answer.next_offset();
  while (has_room(x))
    out.push_back(next(x));
  return out;
}

// Whether the next piece may go, if there is one.
bool state_sender::has_room(const transfer& x) const {
  if (x.sent == size_of(x.what.state))
    return false;
  std::size_t on_way = 0;
  for (auto& [key, other] : transfers_)
    if (other.what.to == x.what.to)
      on_way += other.sent - other.taken;
  return x.sent == x.taken || on_way + piece_bytes_ <= window_bytes_;
}

proto::State state_sender::next(transfer& x) const {
  auto& what = x.what;
  proto::State out;
  out.set_region(what.key.region.value);
  out.set_partition(what.key.partition);
  out.set_epoch(what.epoch.value);
  out.set_present(what.state.present);
  auto total = size_of(what.state);
  auto size = std::min(piece_bytes_, total - x.sent);
  if (size > 0)
    out.set_data(what.state.bytes->data() + x.sent, size);
  if (size < total) {
    out.set_offset(x.sent);
    out.set_total(total);
  }
  x.sent += size;
  return out;
}

// -- receiver -----------------------------------------------------------------

bool state_receiver::sound(const proto::State& piece) {
  if (piece.total() == 0)
    return piece.offset() == 0;
  return piece.present() && piece.total() <= bytes_max
         && piece.offset() < piece.total() && !piece.data().empty()
         && piece.data().size() <= piece.total() - piece.offset();
}

auto state_receiver::add(node_id from, proto::State& piece)
    -> std::optional<progress> {
  std::pair where{from,
                  partition_key{region_id{piece.region()}, piece.partition()}};
  if (piece.offset() == 0)
    arrivals_.erase(where);
  if (piece.total() == 0) {
    partition_state out;
    out.present = piece.present();
    if (out.present)
      out.bytes =
          std::make_shared<const std::string>(std::move(*piece.mutable_data()));
    return progress{0, std::move(out)};
  }
  epoch at{piece.epoch()};
  auto i = arrivals_.find(where);
  if (piece.offset() == 0)
    i = arrivals_.emplace(where, arrival{at, {}}).first;
  if (i == arrivals_.end() || i->second.epoch != at
      || !i->second.bytes.add(piece.offset(), piece.total(), piece.data()))
    return std::nullopt;
  auto& bytes = i->second.bytes;
  bytes.reserve(piece.total());
  if (!bytes.is_complete())
    return progress{bytes.next_offset(), {}};
  progress out{0, partition_state{true, bytes.take()}};
  arrivals_.erase(i);
  return out;
}

} // namespace troupe
