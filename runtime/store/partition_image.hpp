#pragma once

#include <troupe/runtime/store/image_stream.hpp>

namespace troupe::storage {

/// One durable partition at one moment: a snapshot from the entity store or
/// from the log, and the log's entries after it. Later writes do not change it.
/// Its results never contain a checkpoint, so they are valid on any node.
///
/// Errors: throws `storage_error`.
class partition_image {
public:
  /// `store` is null if the node has none.
  partition_image(const disk::event_log& log, const ordered_store* store,
                  partition_key key);

  const replication::log_summary& summary() const { return stored_.summary; }
  bool is_in_store() const { return view_ != nullptr; }

  /// The last entry that its snapshot includes.
  std::uint64_t snapshot_index() const {
    return is_in_store() ? applied_.index : summary().snapshot_index();
  }

  /// A KeptState of the entries up to this index, which is not before the
  /// snapshot. The image must outlive the streams that include entries.
  image_stream stream(std::uint64_t last_index,
                      bool replaces_all = false) const;
  image_stream stream() const { return stream(summary().last().index); }
  /// The fields that extend an earlier state to this one. None if the log lacks
  /// that state's last entry.
  std::optional<image_stream> stream_after(entry_id earlier) const;
  /// A state up to this entry, or a later one, because a store cannot go back.
  /// Null if the image lacks the entry. The result may outlive the image.
  replication::state_stream repair_stream(entry_id last) const;
  std::string state() const { return stream().read_all(); }
  /// For an owner on this node, which reads the paged tables from the store.
  std::string resident_state() const;

private:
  const disk::event_log& log_;
  partition_key key_;
  std::shared_ptr<const void> files_;
  std::shared_ptr<const ordered_view> view_;
  entry_id applied_;
  replication::partition_log stored_;
};

inline constexpr const char* not_in_store_text =
    "this node's entity store lacks the partition: it was damaged or deleted, "
    "or the program does not host its entities";

} // namespace troupe::storage
