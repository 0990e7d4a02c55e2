#pragma once

#include <troupe/cluster/node/node_context.hpp>
#include <troupe/cluster/node/state_transfer.hpp>

namespace troupe {

/// Performs the partition host's effects: it exchanges saved states with other
/// nodes, and counts those that are on their way to the disk.
class state_exchange {
public:
  explicit state_exchange(node_context& node)
      : node_(node),
        sender_(std::min(node_.settings().state_piece_bytes,
                         node_.settings().frame_bytes_max / 2),
                node_.settings().state_window_bytes) {}

  void perform_host();
  // Both return true if the state is complete.
  bool arrived(node_id from, proto::State& piece);
  bool acknowledged(node_id from, const proto::StateTaken& reply);
  void forget_transfers();

  void state_kept(partition_key key, epoch at);
  void state_refused(partition_key key, epoch at);
  std::size_t open() const { return states_open_; }
  std::size_t refused() const { return states_refused_; }

private:
  void send_pieces(node_id to, const std::vector<proto::State>& pieces);
  bool needs_state(partition_key key, epoch saved_at) const;

  node_context& node_;
  state_sender sender_;
  state_receiver receiver_;
  std::size_t states_open_ = 0;
  std::size_t states_refused_ = 0;
};

} // namespace troupe
