#pragma once

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>

#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/cluster/call/peer_clock.hpp>
#include <troupe/cluster/ids.hpp>

namespace troupe {

class plane_node;

/// Exchanges readings of the clock with each connected node.
///
/// Threads: any.
class peer_clocks {
public:
  explicit peer_clocks(plane_node& node);

  void connected(node_id peer, incarnation started);
  void disconnected(node_id peer);
  void tick(boot_time now);
  void on_reading(node_id from, std::string_view frame);

  /// For the frames to and from that node.
  frame_clock clock_for(node_id peer) const;
  /// As `peer_clock::offset`.
  std::optional<boot_time> offset(node_id peer) const {
    auto value = peer.value < offsets_.size()
                     ? offsets_[peer.value].load(std::memory_order_relaxed)
                     : unknown;
    return value == unknown ? std::nullopt : std::optional{value};
  }

private:
  static constexpr boot_time unknown = boot_time::min();

  struct peer {
    incarnation started;
    peer_clock clock{};
    bool is_connected = false;
    std::optional<boot_time> sent_at{}; // on this connection
  };

  void publish(node_id id, const peer& known);

  plane_node& node_;
  std::array<std::atomic<boot_time>, 1024> offsets_; // node IDs are dense
  std::mutex mutex_;
  std::map<node_id, peer> peers_; // guarded
};

} // namespace troupe
