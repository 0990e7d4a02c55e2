#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <troupe/cluster/replication/record_index.hpp>

/// The rules that tie a node's entity store to its log. A checkpoint is a
/// snapshot without data: it says that the store has the entries up to it.
///
/// Invariants: [INV-STORE-1], [INV-STORE-2] in runtime/store/README.md.
namespace troupe::replication {

/// A serialized KeptState.
std::string checkpoint_at(entry_id last);
/// The entry that the store must have; 0 if the KeptState is self-contained.
/// The first bytes of the state are enough.
std::uint64_t checkpoint_base(std::string_view state);
entry_id last_entry_of(std::string_view state);
void put_last_entry(std::string& state, entry_id last);

/// The log has all entries after the last one that the store has `applied`.
inline bool continues(const log_summary& log, entry_id applied) {
  return applied.index > 0 && log.epoch_of(applied.index) == applied.epoch;
}

enum class store_action : std::uint8_t {
  apply_entries,
  apply_snapshot, // compaction has appended entries to the checkpoint
  rebuild,        // the log is self-contained, and replaces the stored data
  repair,         // only another node has the data
};

/// `base` is the `checkpoint_base` of the log's snapshot.
store_action next_store_action(const log_summary& log, entry_id applied,
                               std::uint64_t base);

/// The last entry that may reach the store.
std::uint64_t last_to_apply(const log_summary& log);

/// The checkpoint that frees the log's files up to `file`, as far as the
/// `flushed` entries allow. None: it would free nothing.
std::optional<entry_id> next_checkpoint(const partition_log& log,
                                        entry_id flushed, std::uint64_t file);

/// The entries after `last`, without a snapshot.
partition_log tail_of(const partition_log& log, entry_id last);

} // namespace troupe::replication
