#include <troupe/cluster/node/state_exchange.hpp>

namespace troupe {

// `next` 0: all of it.
static proto::StateTaken taken(partition_key key, epoch at,
                               std::uint64_t next) {
  proto::StateTaken out;
  out.set_region(key.region.value);
  out.set_partition(key.partition);
  out.set_epoch(at.value);
  out.set_next_offset(next);
  return out;
}

void state_exchange::send_pieces(node_id to,
                                 const std::vector<proto::State>& pieces) {
  for (auto& piece : pieces)
    node_.send(to,
               piece.total() == 0 ? frame_kind::state : frame_kind::state_piece,
               piece);
}

void state_exchange::perform_host() {
  auto effects = node_.host.take();
  for (auto& effect : effects) {
    if (auto* out = std::get_if<send_state>(&effect)) {
      auto to = out->to;
      send_pieces(to, sender_.begin(std::move(*out)));
    } else if (auto* ack = std::get_if<acknowledge_state>(&effect)) {
      node_.send(ack->to, frame_kind::state_taken,
                 taken(ack->key, ack->epoch, 0));
    } else {
      states_open_ += std::holds_alternative<keep_on_disk>(effect);
      std::visit(
          [&](auto& one) {
            if constexpr (std::is_constructible_v<node_effect,
                                                  decltype(std::move(one))>)
              node_.emit(std::move(one));
          },
          effect);
    }
  }
}

bool state_exchange::arrived(node_id from, proto::State& piece) {
  partition_key key{region_id{piece.region()}, piece.partition()};
  epoch at{piece.epoch()};
  if (!needs_state(key, at))
    return false;
  auto progress = receiver_.add(from, piece);
  if (!progress)
    return false;
  if (progress->whole) {
    node_.host.state_arrived(from, key, at, std::move(*progress->whole));
    return true;
  }
  node_.send(from, frame_kind::state_taken, taken(key, at, progress->next));
  return false;
}

bool state_exchange::acknowledged(node_id from,
                                  const proto::StateTaken& reply) {
  send_pieces(from, sender_.taken(from, reply));
  if (reply.next_offset() > 0)
    return false;
  node_.host.state_taken(from, {region_id{reply.region()}, reply.partition()},
                         epoch{reply.epoch()});
  return true;
}

// Whether anybody may start from what was saved at this epoch, as far as this
// node's map goes.
bool state_exchange::needs_state(partition_key key, epoch saved_at) const {
  auto* a = node_.map.find(key);
  if (!a)
    return saved_at.value > node_.applied().value; // not there yet, or cut off
  return a->epoch <= saved_at || a->source_epoch == saved_at;
}

// Transfers that nobody waits for any more have no other end: a move that was
// called off, a node that is gone.
void state_exchange::forget_transfers() {
  auto over = [this](partition_key key, epoch saved_at) {
    return !needs_state(key, saved_at);
  };
  sender_.forget_if(over);
  receiver_.forget_if(over);
}

void state_exchange::state_kept(partition_key key, epoch at) {
  --states_open_;
  node_.host.kept(key, at);
}

// One without an owner is no reason to give others away.
void state_exchange::state_refused(partition_key key, epoch at) {
  --states_open_;
  if (auto* a = node_.map.find(key); a && a->stage == stage::unassigned)
    node_.host.not_kept(key, at);
  else
    ++states_refused_;
}

} // namespace troupe
