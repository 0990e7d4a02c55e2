#pragma once

#include <troupe/runtime/node/node_parts.hpp>

namespace troupe {

/// Chooses and locks the node's directory, and reads or creates its identity.
failure open_directory(node_parts& node, bool keeps_state,
                       std::optional<partition_id> only);

/// Reads the log of the map. A founder's begins with the cluster's first map.
failure recover_map_log(node_parts& node,
                        std::unique_ptr<disk::raft_store>& store,
                        node_recovered& disk);

inline std::string to_text(const std::array<std::uint8_t, 16>& bytes) {
  return std::string{bytes.begin(), bytes.end()};
}

} // namespace troupe
