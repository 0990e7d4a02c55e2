#include <troupe/cluster/replication/record_index.hpp>

#include <algorithm>

namespace troupe::replication {

void record_index::add(const log_record& record, record_location location) {
  if (record.is_snapshot())
    return add_chunk(partitions_[record.key], record, location);
  auto* found = partitions_.find(record.key);
  if (record.type == log_record::kind::entry
      && (found || record.index == 1 || is_recovering_))
    return add_entry(found ? *found : partitions_[record.key], record,
                     location);
  if (!found)
    return;
  auto& newest = found->detached ? *found->detached : found->stored;
  if (record.type == log_record::kind::commit) {
    if (newest.summary.epoch_of(record.index) == record.epoch)
      newest.summary.commit(record.index);
  } else if (record.type == log_record::kind::truncate) {
    truncate(found->stored, record.index);
    if (record.index <= newest.summary.snapshot_index() + 1)
      drop_detached(*found);
    else
      truncate(newest, record.index);
  } else if (record.type == log_record::kind::erase
             && newest.summary.last().epoch <= record.epoch) {
    drop_detached(*found);
    clear(found->stored);
    release(found->partial.snapshot);
    partitions_.erase(record.key);
  }
}

void record_index::add_entry(indexed_partition& to, const log_record& record,
                             record_location location) {
  auto match = to.stored.summary.match(record);
  if (to.detached && record.epoch < to.detached->summary.last().epoch)
    return;
  if (to.detached && match != log_match::next
      && to.detached->summary.match(record) == log_match::next)
    return append(*to.detached, record, location);
  if (match == log_match::next) {
    // An earlier owner's snapshot will never be completed, and its chunks would
    // pin their file forever. During recovery, its remainder may still follow.
    if (!is_recovering_ && record.epoch > to.stored.summary.last().epoch)
      discard(to.partial);
    drop_detached(to);
    return append(to.stored, record, location);
  }
  if (!is_recovering_ || match != log_match::gap)
    return;
  if (to.detached && to.detached->summary.match(record) == log_match::duplicate)
    return;
  drop_detached(to);
  to.detached.own().summary.start_after(
      {record.previous_epoch, record.index - 1});
  append(*to.detached, record, location);
}

void record_index::append(partition_log& to, const log_record& record,
                          record_location location) {
  if (record.index <= to.summary.snapshot_index())
    clear(to); // the partition restarts empty
  shrink(to, record.index - to.summary.snapshot_index() - 1);
  to.summary.add(record);
  to.entries.push_back(location);
  to.entry_bytes += location.bytes;
  live_bytes_ += location.bytes;
}

// A complete snapshot replaces the entries that it covers. Later entries stay
// if they continue it.
void record_index::add_chunk(indexed_partition& to, const log_record& record,
                             record_location location) {
  auto& partial = to.partial;
  entry_id last{record.epoch, record.index};
  if (record.offset == 0) {
    release(partial.snapshot);
    partial = {last, record.total, {}, record.type};
  } else if (!partial.continues_with(record)) {
    return;
  }
  partial.total = record.total;
  partial.snapshot.chunks.push_back(location);
  partial.snapshot.bytes += location.bytes;
  live_bytes_ += location.bytes;
  if (partial.snapshot.bytes < partial.total)
    return;
  auto& stored = to.stored;
  auto done = std::exchange(partial, {});
  if (record.type == log_record::kind::reset) {
    drop_detached(to);
    clear(stored);
  } else if (to.detached && to.detached->summary.add_snapshot(last)) {
    std::swap(stored, *to.detached);
    drop_detached(to);
  }
  if (!stored.summary.add_snapshot(last))
    return release(done.snapshot);
  auto covered =
      stored.entries.size() - (stored.summary.last().index - last.index);
  for (std::size_t i = 0; i < covered; ++i) {
    live_bytes_ -= stored.entries[i].bytes;
    stored.entry_bytes -= stored.entries[i].bytes;
  }
  stored.entries.erase(stored.entries.begin(),
                       stored.entries.begin()
                           + static_cast<std::ptrdiff_t>(covered));
  release(stored.snapshot);
  stored.snapshot = std::move(done.snapshot);
}

// Entries in a snapshot are committed, so they are never truncated.
void record_index::truncate(partition_log& log, std::uint64_t from_index) {
  auto begin = log.summary.snapshot_index();
  if (from_index <= begin)
    return;
  log.summary.truncate(from_index);
  shrink(log, from_index - begin - 1);
}

void record_index::clear(partition_log& log) {
  release(log.snapshot);
  shrink(log, 0);
  log = {};
}

void record_index::drop_detached(indexed_partition& partition) {
  if (partition.detached)
    clear(*partition.detached);
  partition.detached.reset();
}

// Releases all but the first `count` entries.
void record_index::shrink(partition_log& from, std::size_t count) {
  for (; from.entries.size() > count; from.entries.pop_back()) {
    from.entry_bytes -= from.entries.back().bytes;
    live_bytes_ -= from.entries.back().bytes;
  }
}

void record_index::release(partition_log::stored_snapshot& snapshot) {
  live_bytes_ -= snapshot.bytes;
  snapshot = {};
}

void record_index::discard(partial_snapshot& partial) {
  release(partial.snapshot);
  partial = {};
}

const partition_log* record_index::find(partition_key key) const {
  auto* found = partitions_.find(key);
  return found && found->stored.summary.last().index > 0 ? &found->stored
                                                         : nullptr;
}

entry_id record_index::last(partition_key key) const {
  auto* log = find(key);
  return log ? log->summary.last() : entry_id{};
}

std::vector<partition_key> record_index::partitions() const {
  std::vector<partition_key> out;
  for (auto& [key, one] : partitions_)
    if (find(key)) // more than a partial snapshot
      out.push_back(key);
  return out;
}

bool record_index::end_recovery() {
  is_recovering_ = false;
  bool is_complete = true;
  for (auto& [key, one] : partitions_) {
    discard(one.partial);
    is_complete = is_complete && !one.detached;
  }
  return is_complete;
}

std::uint64_t record_index::partial_snapshot_index(partition_key key) const {
  auto* found = partitions_.find(key);
  return found ? found->partial.last.index : 0;
}

void record_index::discard_partial_snapshots(std::uint32_t file) {
  for (auto& [key, one] : partitions_)
    if (auto& partial = one.partial;
        !partial.snapshot.chunks.empty()
        && partial.snapshot.chunks.back().file <= file
        && one.stored.summary.epoch_of(partial.last.index)
               == partial.last.epoch)
      discard(partial);
}

void record_index::discard_partial_snapshot(partition_key key) {
  if (auto* found = partitions_.find(key))
    discard(found->partial);
}

bool record_index::is_in_files_through(partition_key key,
                                       std::uint32_t file) const {
  auto begins = [&](const std::vector<record_location>& locations) {
    return !locations.empty() && locations.front().file <= file;
  };
  auto* one = partitions_.find(key);
  return one
         && (begins(one->stored.snapshot.chunks) || begins(one->stored.entries)
             || begins(one->partial.snapshot.chunks));
}

std::uint64_t record_index::largest_partition_bytes() const {
  std::uint64_t out = 0;
  for (auto& [key, one] : partitions_)
    out = std::max(out, one.stored.snapshot.bytes + one.stored.entry_bytes);
  return out;
}

std::vector<partition_key>
record_index::in_files_through(std::uint32_t file) const {
  std::vector<partition_key> out;
  for (auto& [key, one] : partitions_)
    if (is_in_files_through(key, file))
      out.push_back(key);
  return out;
}

} // namespace troupe::replication
