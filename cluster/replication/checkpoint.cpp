#include <troupe/cluster/replication/checkpoint.hpp>

#include <algorithm>

#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::replication {

std::string checkpoint_at(entry_id last) {
  std::string state;
  put_number_field(state, proto::KeptState::kCheckpointFieldNumber, last.index);
  put_last_entry(state, last);
  return state;
}

void put_last_entry(std::string& state, entry_id last) {
  put_number_field(state, proto::KeptState::kNumberFieldNumber, last.index);
  put_number_field(state, proto::KeptState::kEpochFieldNumber,
                   last.epoch.value);
}

std::uint64_t checkpoint_base(std::string_view state) {
  wire_field first;
  return take_field(state, first)
                 && first.id == proto::KeptState::kCheckpointFieldNumber
             ? first.number
             : 0;
}

entry_id last_entry_of(std::string_view state) {
  entry_id last;
  for (wire_field field; take_field(state, field);)
    if (field.id == proto::KeptState::kNumberFieldNumber)
      last.index = field.number;
    else if (field.id == proto::KeptState::kEpochFieldNumber)
      last.epoch = epoch{field.number};
  return last;
}

store_action next_store_action(const log_summary& log, entry_id applied,
                               std::uint64_t base) {
  if (continues(log, applied))
    return store_action::apply_entries;
  if (base == 0)
    return store_action::rebuild;
  return base <= applied.index && applied.index < log.snapshot_index()
             ? store_action::apply_snapshot
             : store_action::repair; // [INV-STORE-2]
}

std::uint64_t last_to_apply(const log_summary& log) {
  return log.committed(); // [INV-STORE-1]
}

std::optional<entry_id> next_checkpoint(const partition_log& log,
                                        entry_id flushed, std::uint64_t file) {
  if (!continues(log.summary, flushed))
    return std::nullopt;
  auto is_old = [&](const record_location& x) { return x.file <= file; };
  auto old =
      std::ranges::partition_point(log.entries, is_old) - log.entries.begin();
  auto first = log.summary.snapshot_index();
  auto index = std::min(flushed.index, first + old); // [INV-STORE-2]
  if (index == first && std::ranges::none_of(log.snapshot.chunks, is_old))
    return std::nullopt;
  return entry_id{log.summary.epoch_of(index), index};
}

partition_log tail_of(const partition_log& log, entry_id last) {
  partition_log tail;
  tail.summary = log.summary;
  auto skipped = last.index - log.summary.snapshot_index();
  if (skipped > 0)
    tail.summary.add_snapshot(last);
  tail.entries.assign(log.entries.begin()
                          + static_cast<std::ptrdiff_t>(skipped),
                      log.entries.end());
  for (auto& one : tail.entries)
    tail.entry_bytes += one.bytes;
  return tail;
}

} // namespace troupe::replication
