#include <troupe/runtime/link/relay.hpp>

#include <algorithm>
#include <array>

#include <troupe/runtime/link/link_table.hpp>

namespace troupe::link {

using proto::RelayFrame;

// -- sending ------------------------------------------------------------------

bool relay::send_bytes(node_id neighbour, RelayFrame::Kind kind,
                       std::string_view bytes) {
  auto* link = links_.find(neighbour);
  bool is_probe = kind == RelayFrame::PROBE || kind == RelayFrame::ANSWER;
  if (!link
      || !(is_probe ? link->carries_probes()
                    : link->carries_tunnels())) // [INV-DETOUR-1]
    return false;
  std::array parts{bytes};
  auto result = link->send({frame_class::relay, 0, {}, parts});
  in_.relay_overflows += result == send_result::overloaded ? 1 : 0;
  return result == send_result::accepted;
}

bool relay::send(const path& on, RelayFrame& frame) {
  frame.set_from(in_.self.load()->node.value);
  frame.set_to(on.peer.value);
  frame.set_id(on.id);
  return send_bytes(on.via, frame.kind(), frame.SerializeAsString());
}

bool relay::send(const path& on, RelayFrame::Kind kind) {
  RelayFrame frame;
  frame.set_kind(kind);
  return send(on, frame);
}

void relay::probe(node_id peer, std::uint64_t id) {
  constexpr std::size_t fan_out = 8;
  if (!neighbours_) {
    neighbours_.emplace();
    for (auto* link : links_.all())
      if (link->carries_probes())
        neighbours_->push_back(link->peer());
  }
  auto& all = *neighbours_;
  auto ask = [&](node_id via) {
    if (via != peer)
      send({peer, via, id}, RelayFrame::PROBE);
  };
  auto first = in_.engine() / 2;
  for (std::size_t i = 0; i < std::min(all.size(), fan_out); ++i)
    ask(all[(first + i) % all.size()]);
  if (all.size() > fan_out)
    ask(last_relay_);
}

// -- receiving ----------------------------------------------------------------

bool relay::receive(node_id neighbour, std::string_view bytes) {
  RelayFrame frame;
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return false;
  auto& link = *links_.find(neighbour);
  if (!link.carries_probes()) // [INV-DETOUR-1]
    return true;
  // Tunnels do not nest. This path would work if the hop were direct again.
  if (frame.kind() == RelayFrame::ANSWER && !link.carries_tunnels())
    link.end_probation();
  else if (frame.to() == in_.self.load()->node.value)
    deliver({node_id{frame.from()}, neighbour, frame.id()}, frame);
  else if (frame.from() == neighbour.value)
    forward(neighbour, frame, bytes);
  else
    return false;
  return true;
}

// If a tunnel cannot continue, its sender gets a CLOSE in the other end's name.
void relay::forward(node_id neighbour, RelayFrame& frame,
                    std::string_view bytes) {
  if (links_.find(neighbour)->is_running()
      && send_bytes(node_id{frame.to()}, frame.kind(), bytes)) {
    in_.relayed_bytes += frame.bytes().size();
  } else if (frame.kind() == RelayFrame::BYTES) {
    frame.set_kind(RelayFrame::CLOSE);
    frame.set_from(frame.to());
    frame.set_to(neighbour.value);
    frame.clear_bytes();
    send_bytes(neighbour, frame.kind(), frame.SerializeAsString());
  }
}

// A peer that this node's map lacks may be its new leader. The relay vouches
// for it, and the handshake decides, as for a direct connection.
void relay::deliver(const path& on, const RelayFrame& frame) {
  constexpr std::ptrdiff_t tunnels_per_peer = 8;
  auto* link = links_.find(on.peer);
  if (frame.kind() == RelayFrame::PROBE) {
    if (link)
      link->ping();
    send(on, RelayFrame::ANSWER);
  } else if (frame.kind() == RelayFrame::ANSWER) {
    if (link)
      link->on_probe_answer(on.via, on.id);
  } else if (auto found = tunnels_.find(on); found != tunnels_.end()) {
    found->second->receive(frame);
  } else if (frame.kind() == RelayFrame::OPEN
             && std::ranges::count_if(tunnels_, [&](auto& one) {
                  return one.first.peer == on.peer && one.second->is_open();
                }) < tunnels_per_peer) {
    accept_(add_tunnel(on), on.via);
  } else if (frame.kind() != RelayFrame::CLOSE) {
    send(on, RelayFrame::CLOSE);
  }
}

// -- tunnels ------------------------------------------------------------------

tcp_socket relay::open(node_id peer, node_id via) {
  // The id differs from those of the peer, and of this node's earlier
  // processes.
  path on{peer, via, (in_.self.load()->boot << 32) + in_.next_serial()};
  last_relay_ = via;
  send(on, RelayFrame::OPEN);
  return add_tunnel(on);
}

tcp_socket relay::add_tunnel(const path& on) {
  auto& added = tunnels_[on] = std::make_shared<tunnel>(
      in_.io.get_executor(), in_.what.tunnel_window_bytes,
      [this, on](RelayFrame& frame) { return send(on, frame); });
  return added->start();
}

bool relay::has_tunnel_through(node_id neighbour) const {
  return std::ranges::any_of(tunnels_, [&](auto& one) {
    return one.first.via == neighbour && one.second->is_open();
  });
}

void relay::close_tunnels_through(node_id neighbour) {
  for (auto& [on, one] : tunnels_)
    if (on.via == neighbour)
      one->close();
}

// A tunnel without credit does not read, so it misses the end of its link.
void relay::tick(steady_clock::time_point now) {
  neighbours_.reset();
  for (auto& [on, one] : tunnels_)
    if (now - one->heard() > 2 * in_.what.silence_timeout)
      one->close();
  std::erase_if(tunnels_, [](auto& one) { return !one.second->is_open(); });
}

} // namespace troupe::link
