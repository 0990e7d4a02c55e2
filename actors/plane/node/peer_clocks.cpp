#include <troupe/actors/plane/node/peer_clocks.hpp>

#include <utility>
#include <vector>

#include <troupe/actors/plane/node/plane_node.hpp>

namespace troupe {

peer_clocks::peer_clocks(plane_node& node) : node_(node) {
  for (auto& one : offsets_)
    one = unknown;
}

frame_clock peer_clocks::clock_for(node_id peer) const {
  return {node_.cfg().now, node_.level() >= map_level_deadlines, offset(peer)};
}

void peer_clocks::publish(node_id id, const peer& known) {
  if (id.value < offsets_.size())
    offsets_[id.value] = known.clock.offset().value_or(unknown);
}

// The old offset still applies to the frames that a cut link has delayed.
void peer_clocks::connected(node_id id, incarnation started) {
  std::lock_guard guard{mutex_};
  auto& known = peers_[id];
  if (known.started != started)
    known = {started};
  known.is_connected = true;
  known.sent_at.reset();
  publish(id, known);
}

void peer_clocks::disconnected(node_id id) {
  std::lock_guard guard{mutex_};
  peers_[id].is_connected = false;
}

void peer_clocks::tick(boot_time now) {
  if (node_.level() < map_level_deadlines)
    return;
  std::vector<std::pair<node_id, proto::PeerClock>> due;
  std::unique_lock guard{mutex_};
  for (auto& [id, known] : peers_) {
    if (!known.is_connected
        || (known.sent_at && now - *known.sent_at < peer_clock::period))
      continue;
    auto& reading = due.emplace_back(id, proto::PeerClock{}).second;
    reading.set_sent_ns(now.count());
    reading.set_is_first(!std::exchange(known.sent_at, now));
    if (auto lag = known.clock.lag())
      reading.set_lag_ns(lag->count());
  }
  guard.unlock();
  for (auto& [id, reading] : due)
    node_.send(id, frame_kind::clock, link::frame_class::control,
               order_of(frame_kind::clock), reading);
}

void peer_clocks::on_reading(node_id from, std::string_view frame) {
  constexpr boot_time limit = std::chrono::years{50}; // no sum overflows
  proto::PeerClock reading;
  auto is_valid = [&](std::int64_t ns) {
    return -limit.count() < ns && ns < limit.count();
  };
  if (!read_header(frame, reading) || !is_valid(reading.sent_ns())
      || !is_valid(reading.lag_ns()))
    return node_.count_malformed();
  std::optional<boot_time> lag;
  if (reading.has_lag_ns())
    lag.emplace(reading.lag_ns());
  std::lock_guard guard{mutex_};
  auto& known = peers_[from];
  known.clock.heard(node_.now(),
                    {boot_time{reading.sent_ns()}, lag, reading.is_first()});
  publish(from, known);
}

} // namespace troupe
