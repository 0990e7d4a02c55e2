#pragma once

#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/runtime/store/record_store.hpp>

namespace troupe::storage {

/// Writes the entries of a KeptState and its position, atomically. Throws
/// `storage_error` or `malformed_data`. If they `overlap`, the store may have
/// some of them already.
void write_entries(record_store& to, partition_key key, std::string_view state,
                   bool overlap);

/// Replaces a partition in the store, in short steps. The partition has no
/// position until the last one. [INV-STORE-8]
///
/// Errors: as above. After one, or if the store loses writes, begin again.
class partition_loader {
public:
  /// Without a source, it only erases the partition.
  partition_loader(record_store& to, partition_key key,
                   replication::state_stream source, std::size_t piece_bytes)
      : to_(to),
        key_(key),
        source_(std::move(source)),
        piece_bytes_(piece_bytes) {}

  /// Returns whether it has finished.
  bool step(const std::function<void()>& before_batch);

private:
  record_store& to_;
  partition_key key_;
  replication::state_stream source_;
  std::size_t piece_bytes_;
  std::optional<record_store::erasure> erasure_{std::in_place};
  replication::field_buffer fields_;
};

} // namespace troupe::storage
