#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include <troupe/runtime/link/context.hpp>
#include <troupe/runtime/link/tunnel.hpp>

namespace troupe::link {

class link_table;

/// Passes frames between members that cannot reach each other, for which it
/// keeps no state. It also owns the tunnels that end at this node.
///
/// Invariants: [INV-DETOUR-1] to [INV-DETOUR-3] in cluster/README.md.
/// Threads:    the transport's thread.
class relay {
public:
  using acceptor = std::function<void(tcp_socket, node_id via)>;

  relay(context& in, link_table& links, acceptor accept)
      : in_(in), links_(links), accept_(std::move(accept)) {}

  /// Returns false if the frame is malformed.
  bool receive(node_id neighbour, std::string_view bytes);
  /// Tries a few neighbours. Answers go to `peer_link::on_probe_answer`.
  void probe(node_id peer, std::uint64_t id);
  tcp_socket open(node_id peer, node_id via);

  bool has_tunnel_through(node_id neighbour) const;
  void close_tunnels_through(node_id neighbour);
  void tick(steady_clock::time_point now);

private:
  struct path {
    node_id peer;
    node_id via;
    std::uint64_t id = 0;
    friend auto operator<=>(const path&, const path&) = default;
  };

  bool send_bytes(node_id neighbour, proto::RelayFrame::Kind kind,
                  std::string_view bytes);
  bool send(const path& on, proto::RelayFrame& frame);
  bool send(const path& on, proto::RelayFrame::Kind kind);
  void forward(node_id neighbour, proto::RelayFrame& frame,
               std::string_view bytes);
  void deliver(const path& on, const proto::RelayFrame& frame);
  tcp_socket add_tunnel(const path& on);

  context& in_;
  link_table& links_;
  const acceptor accept_;
  std::map<path, std::shared_ptr<tunnel>> tunnels_;
  std::optional<std::vector<node_id>> neighbours_; // listed once per tick
  node_id last_relay_; // it probably reaches the next peer too
};

} // namespace troupe::link
