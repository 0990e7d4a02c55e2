#pragma once

#include <map>

#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// Nodes that were shut down with partitions on their disks. The map reserves
/// the partitions as for a restart, but the nodes are not about to return.
///
/// Only a cluster event distinguishes the two cases. A node that has missed the
/// event assumes a restart, and waits longer.
///
/// In:      the events of the map.
/// Threads: none of its own.
class stopped_nodes {
public:
  void on_event(const proto::Event& event, const shard_map& map) {
    if (event.kind() != proto::EVENT_KIND_NODE_INTENT)
      return;
    const node_id id{event.node()};
    if (const auto* node = map.node(id);
        node != nullptr
        && cause_of(event.cause()) == cause_kind::stop_without_successor)
      stopped_[id] = node->incarnation;
    else
      stopped_.erase(id);
  }

  /// The node has announced its shutdown, and may still be running.
  bool is_stopping(const node_record& node) const {
    auto found = stopped_.find(node.id);
    return found != stopped_.end() && found->second == node.incarnation;
  }

  bool is_stopped(const node_record& node) const {
    return node.liveness != liveness::up && is_stopping(node);
  }

private:
  std::map<node_id, incarnation> stopped_;
};

} // namespace troupe
