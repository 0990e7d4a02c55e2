#include <troupe/actors/replication/repair_driver.hpp>

#include <chrono>
#include <utility>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/cluster/replication/frames.hpp>
#include <troupe/cluster/replication/leftover_replica.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::replication {

static constexpr boot_time announcement_interval =
    std::chrono::milliseconds{250};

static void set_entry(proto::KeptRowName& to, entry_id from) {
  to.set_epoch(from.epoch.value);
  to.set_number(from.index);
}

repair_driver::repair_driver(dependencies deps, std::uint64_t serial)
    : deps_(std::move(deps)), scheduler_(serial, [this](partition_key key) {
        return deps_.store.seems_intact(key);
      }) {
}

void repair_driver::connected(node_id peer) {
  std::lock_guard guard{mutex_};
  peers_.insert(peer);
}

void repair_driver::session_ended(node_id peer) {
  std::lock_guard guard{mutex_};
  peers_.erase(peer);
}

void repair_driver::mark_damaged(node_id peer) {
  std::lock_guard guard{mutex_};
  damage_reported_at_[peer] = deps_.now();
}

std::set<node_id> repair_driver::damaged_peers() {
  std::set<node_id> out;
  std::lock_guard guard{mutex_};
  for (auto [peer, at] : damage_reported_at_)
    if (deps_.now() - at < 8 * announcement_interval)
      out.insert(peer);
  return out;
}

// Repair requests are no substitute: they come in rounds, node by node.
void repair_driver::announce_damage() {
  next_announcement_ = deps_.now() + announcement_interval;
  std::unique_lock guard{mutex_};
  auto all = peers_;
  guard.unlock();
  for (auto peer : all)
    deps_.send(peer, frame_kind::kept, encode({.damaged = true}));
}

void repair_driver::tick() {
  if (deps_.log.is_damaged() && deps_.now() >= next_announcement_)
    announce_damage();
  if (!is_active_ && !deps_.store.has_unreadable())
    return;
  auto now = deps_.now();
  if (now < next_check_ || is_queued_.exchange(true))
    return;
  next_check_ = now + std::chrono::milliseconds{20};
  deps_.log.in_background([this] {
    is_queued_ = false;
    advance();
  });
}

void repair_driver::receive(node_id from, frame_kind kind,
                            std::string_view bytes) {
  deps_.log.in_background([this, from, kind, frame = std::string{bytes}] {
    if (kind == frame_kind::plea)
      on_request(from, frame);
    else
      on_response(frame);
    advance();
  });
}

void repair_driver::advance() {
  constexpr std::size_t unwritten_max = 8u << 20;
  auto now = deps_.now();
  std::erase_if(transfers_, [&](auto& one) {
    return now - one.second.requested_at > std::chrono::minutes{1};
  });
  auto unwritten = deps_.store.queued_import_bytes();
  if (unwritten == 0 && scheduler_.may_begin(now)
      && deps_.store.has_unreadable()) {
    auto needs = deps_.store.unreadable();
    std::lock_guard guard{mutex_};
    scheduler_.begin(needs, {peers_.begin(), peers_.end()});
  }
  if (auto next =
          unwritten < unwritten_max ? scheduler_.next(now) : std::nullopt) {
    proto::KeptPlea out;
    out.set_serial(next->serial);
    out.set_region(next->need.key.region.value);
    out.set_partition(next->need.key.partition);
    set_entry(*out.mutable_upto(), next->need.last);
    out.set_offset(next->offset);
    deps_.send(next->to, frame_kind::plea, out.SerializeAsString());
  }
  for (auto key : scheduler_.take_failed())
    deps_.repair_failed(key);
  is_active_ = scheduler_.is_active() || !transfers_.empty();
}

std::optional<chunked_snapshot>
repair_driver::next_piece(const repair_request& request) try {
  auto& outgoing = transfers_[request.to];
  if (request.offset == 0)
    outgoing = {request.serial, deps_.store.export_snapshot(request.need)};
  if (!outgoing.stream || outgoing.serial != request.serial
      || outgoing.next_offset != request.offset)
    return std::nullopt;
  auto piece = outgoing.stream(piece_bytes);
  outgoing.next_offset += piece.size();
  outgoing.requested_at = deps_.now();
  return piece;
} catch (const std::runtime_error&) {
  return std::nullopt; // the requester asks another node
}

void repair_driver::on_request(node_id to, const std::string& frame) {
  proto::KeptPlea request;
  if (!request.ParseFromString(frame))
    return;
  repair_need need{{region_id{request.region()}, request.partition()},
                   {epoch{request.upto().epoch()}, request.upto().number()}};
  auto piece = next_piece({to, request.serial(), need, request.offset()});
  if (!piece || (request.offset() == 0 && piece->last() != need.last))
    deps_.repair_refused(need.key, to);
  proto::KeptGift out;
  out.set_serial(request.serial());
  out.set_offset(request.offset());
  if (piece) {
    out.set_total(piece->total());
    out.set_piece(*piece->bytes());
    set_entry(*out.mutable_streamed(), piece->last());
  } else {
    set_entry(*out.mutable_kept(),
              leftover_replica::of(deps_.log.summary_of(need.key)).committed);
  }
  if (!piece || piece->place().is_last)
    transfers_.erase(to);
  deps_.send(to, frame_kind::gift, out.SerializeAsString());
}

void repair_driver::on_response(const std::string& frame) {
  proto::KeptGift message;
  if (!message.ParseFromString(frame))
    return;
  repair_response response{message.serial(), message.offset(), message.total(),
                           message.piece()};
  response.committed = {epoch{message.kept().epoch()}, message.kept().number()};
  response.streamed = {epoch{message.streamed().epoch()},
                       message.streamed().number()};
  if (auto piece = scheduler_.receive(deps_.now(), response)) {
    auto last =
        piece->is_whole() ? last_entry_of(*piece->bytes()) : piece->last();
    if (piece->place().offset == 0) // an entity store has only its newest state
      deps_.learn_commit(piece->key(), last);
    deps_.store.import_snapshot(
        {piece->key(), last, piece->bytes(), false, piece->place()});
  }
  for (auto& [key, last] : scheduler_.take_commits())
    deps_.learn_commit(key, last);
}

} // namespace troupe::replication
