#pragma once

#include <troupe/cluster/chunk_assembler.hpp>
#include <troupe/runtime/backup/local_node.hpp>

namespace troupe::backup {

/// Throws if this node has data of any of the request's partitions.
void check_empty(const local_node& node, const proto::StorageRequest& request);

/// Whether the entity store has yet to load a large partition. Throws if it
/// cannot.
bool is_loading(const local_node& node);

/// Writes the pieces of one restored partition after another to this node's
/// log.
class installer {
public:
  void add(const local_node& node, const proto::StatePiece& piece);

private:
  partition_key key_;
  chunk_assembler pieces_;
};

} // namespace troupe::backup
