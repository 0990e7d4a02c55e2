// How the event log detects corruption, and repairs it with peers' snapshots.
#include <troupe/runtime/log/event_log.hpp>

#include <algorithm>
#include <utility>

#include <troupe/runtime/log/read_retry.hpp>

namespace troupe::disk {

// The index of the entry or snapshot at this location, or 0.
static std::uint64_t index_at(const partition_log* stored,
                              const record_location& location) {
  if (!stored)
    return 0;
  auto base = stored->summary.snapshot_index();
  if (std::ranges::count(stored->snapshot.chunks, location) > 0)
    return base;
  auto record = std::ranges::find(stored->entries, location);
  return record == stored->entries.end()
             ? 0
             : base + 1
                   + static_cast<std::uint64_t>(record
                                                - stored->entries.begin());
}

// The caller holds the lock, also for the next two functions.
bool event_log::is_unreadable(partition_key key) const {
  auto found = unreadable_.find(key);
  return found != unreadable_.end()
         && index_at(index_.find(key), found->second) > 0;
}

void event_log::prune_unreadable() const {
  std::erase_if(unreadable_,
                [this](auto& one) { return !is_unreadable(one.first); });
  has_unreadable_ = !unreadable_.empty();
}

// The file may have been dropped while it was read.
void event_log::note_damage(std::uint64_t file, const refusal& reason) const {
  if (ends_.contains(file) && !reason.for_descriptors)
    damaged_.note(file, reason.what);
  is_damaged_ = damaged_.any();
}

result<std::string_view>
event_log::read(location_reader& in, partition_key key,
                const record_location& location) const {
  auto bytes = in.read(location);
  if (bytes || bytes.error().code != errc::corrupt)
    return bytes;
  std::lock_guard guard{mutex_};
  note_damage(location.file, bytes.error());
  if (index_at(index_.find(key), location) > 0) {
    unreadable_[key] = location;
    has_unreadable_ = true;
  }
  return bytes;
}

std::uint64_t event_log::check(std::uint64_t from) const {
  std::unique_lock guard{mutex_};
  auto next = ends_.lower_bound(from);
  if (next == ends_.end())
    return 0;
  segment_log::location end{next->first, next->second};
  guard.unlock();
  if (auto intact = with_one_retry([&] { return log_.check(end); }); !intact) {
    guard.lock();
    note_damage(end.segment, intact.error());
  }
  return end.segment + 1;
}

bool event_log::check_files() {
  std::unique_lock guard{mutex_};
  if (ends_.empty())
    return false;
  auto oldest = ends_.begin()->first;
  auto newest = ends_.rbegin()->first;
  prune_unreadable();
  auto readable = unreadable_;
  guard.unlock();
  for (auto file : log_.missing(oldest, newest))
    check(file);
  location_reader again{fs_, directory_};
  std::erase_if(readable, [&](auto& one) { return !again.read(one.second); });
  guard.lock();
  for (auto& [key, location] : readable)
    if (auto now = unreadable_.find(key);
        now != unreadable_.end() && now->second == location)
      unreadable_.erase(now);
  prune_unreadable();
  must_recheck_ = must_recheck_ || damaged_.any();
  return must_recheck_;
}

damage_report event_log::damage() const {
  std::lock_guard guard{mutex_};
  auto out = damaged_.report();
  out.partitions = out.remains ? unreadable_.size() : 0;
  out.needs_free = needs_free_;
  return out;
}

bool event_log::seems_intact(partition_key key) const {
  std::lock_guard guard{mutex_};
  return index_.find(key) && !is_unreadable(key);
}

std::vector<replication::repair_need> event_log::unreadable() const {
  std::vector<replication::repair_need> out;
  std::lock_guard guard{mutex_};
  prune_unreadable();
  for (auto& [key, location] : unreadable_) {
    auto* stored = index_.find(key);
    auto& one = out.emplace_back(replication::repair_need{key, {}});
    if (auto committed = stored->summary.committed();
        index_at(stored, location) <= committed)
      one.last = {stored->summary.epoch_of(committed), committed};
  }
  return out;
}

void event_log::repair(chunked_snapshot snapshot) {
  std::lock_guard guard{mutex_};
  replacement_bytes_ += snapshot.size();
  replacements_.push_back({std::move(snapshot), true});
}

void event_log::replace(chunked_snapshot snapshot) {
  std::lock_guard guard{mutex_};
  replacement_bytes_ += snapshot.size();
  replacements_.push_back({std::move(snapshot), false});
  must_recheck_ = true;
}

std::size_t event_log::queued_snapshot_bytes() const {
  std::lock_guard guard{mutex_};
  return replacement_bytes_;
}

void event_log::abandon_replacement() {
  auto key = std::exchange(replacing_, std::nullopt)->key;
  if (writing_ && writing_->key() == key)
    writing_.reset();
  discard_partial_snapshot(key);
}

// One snapshot at a time arrives in pieces. The index ignores a piece that does
// not continue it.
bool event_log::accept_piece(const chunked_snapshot& piece,
                             bool only_if_unreadable) {
  auto key = piece.key();
  bool is_open = replacing_ && replacing_->key == key;
  if (piece.place().offset > 0)
    return is_open && index_.partial_snapshot_index(key) > 0;
  if (is_open && replacing_->only_if_unreadable && !only_if_unreadable
      && piece.is_whole())
    return false; // a checkpoint must not end the repair
  if (is_open || (replacing_ && !piece.is_whole()))
    abandon_replacement();
  if (std::lock_guard guard{mutex_}; (only_if_unreadable && !is_unreadable(key))
                                     || !may_replace(key, piece.last()))
    return false;
  if (!piece.is_whole())
    replacing_ = {key, only_if_unreadable};
  return true;
}

// The snapshot is written like a compaction's copy of local data. [INV-KEEP-15]
void event_log::begin_replacement(std::uint64_t free) {
  std::unique_lock guard{mutex_};
  while (!writing_ && !replacements_.empty()) {
    auto [next, only_if_unreadable] = std::move(replacements_.front());
    replacements_.pop_front();
    replacement_bytes_ -= next.size();
    guard.unlock();
    bool fits =
        next.total() <= file_bytes_ || next.size() + file_bytes_ <= free;
    if (accept_piece(next, only_if_unreadable)) {
      if (fits)
        writing_ = std::move(next);
      else if (!next.is_whole())
        abandon_replacement();
    }
    guard.lock();
  }
}

} // namespace troupe::disk
