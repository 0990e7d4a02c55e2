#pragma once

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/record_store.hpp>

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

  /// A KeptState of the entries up to this index, which `summary` must have.
  std::string state(std::uint64_t last_index) const {
    return read(last_index, true);
  }
  std::string state() const { return state(summary().last().index); }
  /// For an owner on this node, which reads the paged tables from the store.
  std::string resident_state() const {
    return read(summary().last().index, false);
  }
  /// The log records that replace whatever another replica has.
  std::vector<std::string> records(std::uint64_t last_index) const;

private:
  std::string read(std::uint64_t last_index, bool with_paged) const;
  entry_id first() const {
    return {summary().epoch_of(summary().snapshot_index()),
            summary().snapshot_index()};
  }

  const disk::event_log& log_;
  partition_key key_;
  std::shared_ptr<const void> files_;
  std::shared_ptr<const ordered_view> view_;
  replication::partition_log stored_;
};

/// The KeptState of a partition at its position in the store.
std::string stored_snapshot(const ordered_view& view, partition_key partition,
                            bool with_paged);

/// As `event_log::missing_records`. Uses the `image` if the replica needs a
/// snapshot.
std::vector<std::string>
missing_records(const disk::event_log& log, partition_key key,
                const std::vector<entry_id>& ends, std::uint64_t last_index,
                const std::function<partition_image()>& image);

inline constexpr const char* not_in_store_text =
    "this node's entity store lacks the partition: it was damaged or deleted, "
    "or the program does not host its entities";

} // namespace troupe::storage
