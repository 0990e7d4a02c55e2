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
    out.mutable_upto()->set_epoch(next->need.last.epoch.value);
    out.mutable_upto()->set_number(next->need.last.index);
    out.set_offset(next->offset);
    deps_.send(next->to, frame_kind::plea, out.SerializeAsString());
  }
  for (auto key : scheduler_.take_failed())
    deps_.repair_failed(key);
  is_active_ = scheduler_.is_active() || !transfers_.empty();
}

void repair_driver::on_request(node_id to, const std::string& frame) {
  constexpr std::size_t response_bytes = 1u << 20;
  proto::KeptPlea request;
  if (!request.ParseFromString(frame))
    return;
  auto& outgoing = transfers_[to];
  proto::KeptGift out;
  if (request.offset() == 0) {
    repair_need need{{region_id{request.region()}, request.partition()},
                     {epoch{request.upto().epoch()}, request.upto().number()}};
    outgoing = {request.serial(), {}};
    outgoing.bytes = deps_.store.export_snapshot(need).value_or("");
    if (outgoing.bytes.empty() || last_entry_of(outgoing.bytes) != need.last)
      deps_.repair_refused(need.key, to);
    if (outgoing.bytes.empty()) {
      auto committed =
          leftover_replica::of(deps_.log.summary_of(need.key)).committed;
      out.mutable_kept()->set_epoch(committed.epoch.value);
      out.mutable_kept()->set_number(committed.index);
    }
  }
  outgoing.requested_at = deps_.now();
  out.set_serial(request.serial());
  out.set_offset(request.offset());
  if (outgoing.serial == request.serial()
      && request.offset() < outgoing.bytes.size()) {
    out.set_total(outgoing.bytes.size());
    out.set_piece(outgoing.bytes.substr(request.offset(), response_bytes));
  }
  if (out.offset() + out.piece().size() >= outgoing.bytes.size())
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
  if (auto snapshot = scheduler_.receive(deps_.now(), response)) {
    auto last = last_entry_of(*snapshot->bytes());
    if (last != snapshot->last()) // an entity store has only its newest state
      deps_.learn_commit(snapshot->key(), last);
    deps_.store.import_snapshot({snapshot->key(), last, snapshot->bytes()});
  }
  for (auto& [key, last] : scheduler_.take_commits())
    deps_.learn_commit(key, last);
}

} // namespace troupe::replication
