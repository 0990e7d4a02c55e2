#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string_view>

#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/cluster/link/transport.hpp>

namespace troupe {

class address_book;
class peer_clocks;

/// The sender's side of the protocol with owners on other nodes: encodes
/// messages, tracks their requests, and takes responses and returned messages.
///
/// Threads: any. Functions that take a slot need its lock.
class remote_streams final : public slot_sender {
public:
  remote_streams(slot_driver& slots, address_book& addresses,
                 const peer_clocks& clocks)
      : node_(slots.node),
        slots_(slots),
        addresses_(addresses),
        clocks_(clocks) {}

  std::optional<envelope> send_message(slot_env& here, node_id owner, epoch e,
                                       envelope&& msg) override;
  /// Fails the held messages and the open requests.
  void stop();
  /// Responses to other nodes' requests must still pass through this node.
  /// This visits all partitions.
  bool relays_responses();

  void on_response(node_id from, std::string_view frame,
                   caf::execution_unit* ctx);
  void on_give_back(node_id from, std::string_view frame);
  void on_fences_answered(std::string_view frame);
  void on_processed(node_id from, std::string_view frame);

  /// Precedes all frames of the next session.
  void session_ended(const link::session_end& end);
  void connected(node_id peer, incarnation started);
  /// The outcome is unknown for the node's incarnations up to `upto` and its
  /// assignments up to `at`.
  void owner_lost(node_id node, incarnation upto, log_index at);

private:
  std::optional<std::string_view> payload_of(slot_env& here, envelope& msg,
                                             std::string& room);
  void wait_for_owner(region_plane& region, partition_id p, slot& at,
                      node_id from, envelope& msg);
  void came_back(node_id from, struct message_frame what,
                 const std::optional<route>& known);
  void end_streams(node_id node, incarnation upto, log_index at, bool in_order);

  plane_node& node_;
  slot_driver& slots_;
  address_book& addresses_;
  const peer_clocks& clocks_;
  std::mutex mutex_;
  std::set<node_id> between_sessions_; // guarded
};

} // namespace troupe
