// Compaction: how the event log frees its oldest file.
#include <troupe/runtime/log/event_log.hpp>

#include <algorithm>
#include <utility>

namespace troupe::disk {

static constexpr std::size_t step_bytes = 1u << 20;
static constexpr std::size_t files_min = 4;

// `live_bytes` is the current amount or an earlier one.
bool event_log::is_mostly_garbage(std::uint64_t live_bytes) const {
  return log_.segments() > files_min && log_.bytes() > 3 * live_bytes;
}

// Compacting files that contain only copies would reproduce them.
bool event_log::can_reclaim_space() const {
  return log_.segments() > files_min && log_.oldest() <= last_append_file_
         && log_.bytes()
                > index_.live_bytes() / 4 * 5 + files_min * file_bytes_;
}

// A partial copy would use up the free space without freeing any file.
std::uint64_t
event_log::space_to_copy(const std::vector<partition_key>& keys) const {
  std::uint64_t bytes = 0;
  for (auto key : keys)
    bytes += this->bytes(key);
  return bytes <= file_bytes_ ? 0 : bytes + file_bytes_;
}

// True if the copy is small, or if snapshots have not reduced the log since the
// oldest file was created.
bool event_log::is_worth_copying(const std::vector<partition_key>& keys) const {
  std::uint64_t bytes = 0;
  std::lock_guard guard{mutex_};
  for (auto key : keys)
    if (auto* stored = index_.find(key))
      bytes += copy_cost(*stored);
  return bytes <= file_bytes_ / 8
         || is_mostly_garbage(
             *std::max_element(live_history_.begin(), live_history_.end()));
}

// Whether the partition's data in the oldest file can be rewritten. A partition
// that is writing a snapshot needs no copy. Only for the writing thread.
bool event_log::can_copy(partition_key key) const {
  auto* stored = index_.find(key);
  if (std::lock_guard guard{mutex_};
      stored
      && ((checkpointed_.contains(key)
           && stored->summary.committed() > stored->summary.snapshot_index())
          || (stored_regions_.contains(key.region)
              && stored->snapshot.bytes > file_bytes_)))
    return false;
  return stored && index_.partial_snapshot_index(key) == 0
         && (has_committed_to_copy(*stored)
             || copy_cost(*stored) - stored->snapshot.bytes
                    <= record_bytes_max / 2);
}

// Otherwise all its data in the oldest file may still be truncated.
bool event_log::has_committed_to_copy(const partition_log& stored) const {
  auto& chunks = stored.snapshot.chunks;
  return stored.summary.committed() > stored.summary.snapshot_index()
         || (!chunks.empty() && chunks.front().file <= log_.oldest());
}

// Uncommitted entries cannot enter a snapshot, and may never commit here if the
// partition is stopped or runs without this node. One atomic append truncates
// and rewrites them.
result<void> event_log::copy_uncommitted(partition_key key,
                                         const partition_log& stored,
                                         std::string& to) const {
  auto& summary = stored.summary;
  entry_id base{summary.epoch_of(summary.committed()), summary.committed()};
  auto records = read_missing(key, stored, {base}, summary.last().index);
  if (!records)
    return records.error();
  replication::write(
      {log_record::kind::truncate, key, summary.last().epoch, base.index + 1},
      to);
  for (auto& part : *records)
    to += part;
  return {};
}

std::vector<partition_key> event_log::in_oldest_file() const {
  auto out = index_.in_files_through(static_cast<std::uint32_t>(log_.oldest()));
  std::erase_if(out, [&](auto key) { return !can_copy(key); });
  return out;
}

// Whether a snapshot that ends at `last` would only relocate data.
bool event_log::may_replace(partition_key key, entry_id last) const {
  const auto* now = index_.find(key);
  return now && index_.partial_snapshot_index(key) == 0
         && now->summary.committed() >= last.index
         && now->summary.epoch_of(last.index) == last.epoch;
}

// Whether the source was neither replaced nor truncated while it was read.
bool event_log::is_current(const snapshot_builder& builder) const {
  return may_replace(builder.key,
                     {builder.source.summary.epoch_of(builder.last_index),
                      builder.last_index})
         && index_.find(builder.key)->snapshot.chunks
                == builder.source.snapshot.chunks;
}

// Appends wait during a step, but the log grows if steps do less than appends.
std::uint64_t event_log::step_budget(bool urgent) {
  auto appended = std::exchange(append_cost_, 0);
  bool is_behind =
      urgent || is_mostly_garbage(std::ranges::max(live_history_) / 6 * 7);
  return std::max<std::uint64_t>(step_bytes, is_behind ? 2 * appended : 0);
}

// A partition's snapshot and committed entries become one new snapshot at the
// end of the log, so that entries stay in order. This needs no actor.
result<void> event_log::copy_some(std::string& to, std::uint64_t budget,
                                  std::uint64_t free) {
  auto bytes_max = std::min<std::uint64_t>(
      budget, std::max<std::uint64_t>(step_bytes, file_bytes_ / 2));
  while (to.size() < bytes_max) {
    begin_replacement(free);
    if (writing_) {
      replication::write(writing_->take(), to);
      if (!writing_->done())
        continue;
      auto piece = *std::exchange(writing_, std::nullopt);
      if (piece.is_whole())
        continue;
      if (piece.place().is_last)
        replacing_.reset();
      break; // the index must have this piece before the next one is examined
    } else if (budget == 0 || (!building_ && to_copy_.empty())) {
      break;
    } else if (auto read =
                   building_ ? continue_build(budget) : begin_next(to, budget);
               !read) {
      return read;
    }
  }
  return {};
}

result<void> event_log::begin_next(std::string& to, std::uint64_t& budget) {
  auto key = to_copy_.front();
  to_copy_.pop_front();
  auto oldest = static_cast<std::uint32_t>(log_.oldest());
  if (!index_.is_in_files_through(key, oldest) || !can_copy(key))
    return {};
  const auto& stored = *index_.find(key);
  if (std::lock_guard guard{mutex_}; is_unreadable(key))
    return refusal{errc::corrupt, {}}; // avoids a long read that would fail
  if (has_committed_to_copy(stored)) {
    building_ = {key, stored, stored.summary.committed(), true};
    return {};
  }
  budget -= std::min(budget, copy_cost(stored));
  return copy_uncommitted(key, stored, to);
}

result<void> event_log::continue_build(std::uint64_t& budget) {
  auto& builder = *building_;
  if (is_current(builder)) {
    auto done = build(builder, budget);
    if (!done)
      return done.error();
    if (!*done)
      return {};
    writing_.emplace(
        builder.key,
        entry_id{builder.source.summary.epoch_of(builder.last_index),
                 builder.last_index},
        std::make_shared<const std::string>(std::move(builder.bytes)));
  }
  building_.reset();
  return {};
}

void event_log::discard_partial_snapshot(partition_key key) {
  std::lock_guard guard{mutex_};
  index_.discard_partial_snapshot(key);
}

void event_log::set_checkpointed(partition_key key, bool is_checkpointed) {
  std::lock_guard guard{mutex_};
  if (is_checkpointed)
    checkpointed_.insert(key);
  else
    checkpointed_.erase(key);
}

void event_log::set_stored_regions(std::set<region_id> regions) {
  std::lock_guard guard{mutex_};
  stored_regions_ = std::move(regions);
}

std::map<partition_key, bool> event_log::large_snapshots() {
  std::map<partition_key, bool> found;
  std::lock_guard guard{mutex_};
  std::erase_if(large_, [&](partition_key key) {
    auto* stored = index_.find(key);
    bool is_complete = index_.partial_snapshot_index(key) == 0;
    if (is_complete && (!stored || stored->snapshot.bytes <= file_bytes_))
      return true;
    if (stored_regions_.contains(key.region))
      found[key] = is_complete;
    return false;
  });
  return found;
}

std::shared_ptr<const void> event_log::pin_files() const {
  std::lock_guard guard{mutex_};
  return pins_;
}

void event_log::purge() {
  std::lock_guard guard{mutex_};
  if (!ends_.empty())
    purge_through_ = purge_requested;
}

result<bool> event_log::drop_oldest() {
  std::unique_lock guard{mutex_};
  auto oldest = static_cast<std::uint32_t>(log_.oldest());
  if (!earlier_pins_.expired())
    return false;
  if (auto keys = index_.in_files_through(oldest); !keys.empty()) {
    if (checkpointed_.contains(keys.front()))
      next_check_ = written_ + file_bytes_ / 4;
    return false; // try again later
  }
  // Pins that overlap in time must not keep a file for ever.
  if (oldest > dead_through_ && pins_.use_count() > 1) {
    earlier_pins_ = std::exchange(pins_, std::make_shared<char>());
    for (dead_through_ = oldest;
         dead_through_ + 1 < log_.newest().segment
         && index_.in_files_through(dead_through_ + 1).empty();)
      ++dead_through_;
  }
  if (!earlier_pins_.expired())
    return false;
  ends_.erase(oldest);
  bool is_damaged = damaged_.has(oldest);
  guard.unlock();
  auto dropped = log_.drop_oldest(is_damaged || is_purging());
  live_history_.pop_front();
  if (!dropped)
    return dropped.error();
  guard.lock();
  damaged_.forget_through(oldest);
  is_damaged_ = damaged_.any();
  if (oldest >= purge_through_)
    purge_through_ = 0;
  return true;
}

// Fills `to_copy_`. If that stays empty, returns whether any work was done.
result<bool> event_log::plan_compaction(bool needs_space, bool urgent,
                                        std::uint64_t free) {
  std::unique_lock guard{mutex_};
  bool rechecks = std::exchange(must_recheck_, false);
  if (rechecks)
    next_check_ = 0;
  if (written_ < next_check_ && !needs_space && !is_purging())
    return false;
  auto newest = log_.newest().segment;
  if (purge_through_ == purge_requested) {
    log_.give_room();
    purge_through_ = newest + 1; // the next file may be a recycled one
  }
  // On an idle node, no append reveals that space is available again.
  bool has_space =
      !log_.found_no_room() || (rechecks && free >= 2 * file_bytes_);
  if ((damaged_.has(newest) || (is_purging() && newest <= purge_through_))
      && !log_.starved() && has_space) {
    guard.unlock();
    auto written = write({}, true);
    return written ? result<bool>{true} : written.error();
  }
  // A restart would fail at a damaged file, so all files up to it must go.
  bool is_forced =
      (damaged_.any_before(newest) || is_purging()) && log_.segments() > 1;
  if (!is_forced && !is_mostly_garbage(index_.live_bytes())
      && !(urgent && can_reclaim_space()))
    return false;
  // Old partial snapshots usually lost their remainder with a session. They
  // stay during a repair, which fills files while entries may be unreadable.
  if (log_.segments() > files_min && !damaged_.any())
    index_.discard_partial_snapshots(static_cast<std::uint32_t>(
        log_.oldest() + log_.segments() - files_min));
  guard.unlock();
  auto keys = in_oldest_file();
  auto needed = space_to_copy(keys);
  needs_free_ = needed > free ? needed : 0;
  if (needed > free || (!is_forced && !urgent && !is_worth_copying(keys))) {
    next_check_ = written_ + file_bytes_ / 4;
    return false;
  }
  to_copy_.assign(keys.begin(), keys.end());
  return keys.empty() ? drop_oldest() : result<bool>{true};
}

result<bool> event_log::compact(bool needs_space, std::uint64_t free) {
  if (needs_space)
    log_.give_room();
  if (replacing_ && replacing_->only_if_unreadable
      && seems_intact(replacing_->key))
    abandon_replacement();
  // A copy may be as large as all live data, and a restart may waste one.
  bool urgent =
      needs_space
      || free < index_.live_bytes() + largest_ + 2 * files_min * file_bytes_;
  if (!writing_ && !building_ && to_copy_.empty()
      && queued_snapshot_bytes() == 0)
    if (auto done = plan_compaction(needs_space, urgent, free);
        to_copy_.empty())
      return done;
  std::string records;
  auto read = copy_some(records, step_budget(urgent), free);
  if (!read && read.error().code != errc::corrupt)
    return read.error();
  if (!read) { // until it is repaired
    building_.reset();
    next_check_ = written_ + file_bytes_ / 4;
  }
  if (records.empty())
    return read || !to_copy_.empty();
  auto written = write(records);
  if (written)
    return true;
  // Restart the copy: later, its chunks could complete another node's snapshot.
  writing_.reset();
  std::lock_guard guard{mutex_};
  index_.discard_partial_snapshots(~std::uint32_t{0});
  return written.error();
}

} // namespace troupe::disk
