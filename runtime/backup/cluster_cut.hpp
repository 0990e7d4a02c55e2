#pragma once

#include <troupe/runtime/backup/local_node.hpp>

namespace troupe::backup {

/// No cut is possible until an operator acts.
struct no_cut : std::runtime_error {
  using runtime_error::runtime_error;
};

using step_sender = std::function<std::future<proto::StorageReply>(
    node_id, proto::StorageRequest)>;

/// Runs a `cut_coordinator`. Returns the map, and the node that has each
/// partition's image.
proto::StorageReply cut_cluster(const local_node& node,
                                proto::StorageRequest request,
                                const step_sender& send);

} // namespace troupe::backup
