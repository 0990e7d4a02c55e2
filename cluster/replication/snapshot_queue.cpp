#include <troupe/cluster/replication/snapshot_queue.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::replication {

void snapshot_queue::add(chunked_snapshot chunks, std::size_t writes_ahead) {
  queue_.push_back({std::move(chunks), false, writes_begun_ + writes_ahead});
  size_after_cleanup_ = std::min(size_after_cleanup_, queue_.size());
  if (queue_.size() > 2 * size_after_cleanup_)
    drop_superseded();
}

void snapshot_queue::add_initial(chunked_snapshot chunks,
                                 std::size_t writes_ahead) {
  waiting_entries_[chunks.key()] = {};
  queue_.insert(std::ranges::find(queue_, false, &snapshot::is_initial),
                {std::move(chunks), true, writes_begun_ + writes_ahead});
}

void snapshot_queue::cancel(partition_key key) {
  std::erase_if(queue_, [&](auto& one) { return one.chunks.key() == key; });
  waiting_entries_.erase(key);
}

bool snapshot_queue::contains(partition_key key) const {
  return std::ranges::any_of(
      queue_, [&](auto& one) { return one.chunks.key() == key; });
}

log_write* snapshot_queue::waiting_entries(partition_key key) {
  auto found = waiting_entries_.find(key);
  return found == waiting_entries_.end() ? nullptr : &found->second;
}

// Under load, an actor may save again before its last snapshot has begun.
void snapshot_queue::drop_superseded() {
  std::map<partition_key, std::uint64_t> newest;
  for (auto& one : queue_)
    newest[one.chunks.key()] = one.chunks.last().index;
  std::erase_if(queue_, [&](auto& one) {
    return !one.is_initial && !one.chunks.begun()
           && one.chunks.last().index < newest[one.chunks.key()];
  });
  size_after_cleanup_ = queue_.size();
}

// A snapshot that has begun regains its place, because replicas abandon a
// partial snapshot after a while.
void snapshot_queue::reorder(const replica_tracker& replicas) {
  auto may_proceed = [&](auto& one) { return one.may_proceed(replicas); };
  if (!empty() && !may_proceed(queue_.front()))
    std::stable_partition(queue_.begin(), queue_.end(), may_proceed);
  std::stable_partition(queue_.begin(), queue_.end(), [&](auto& one) {
    return one.is_initial || (one.chunks.begun() && may_proceed(one));
  });
}

bool snapshot_queue::has_chunk(const replica_tracker& replicas) const {
  return !empty() && queue_.front().first_write <= writes_begun_
         && queue_.front().may_proceed(replicas);
}

void snapshot_queue::take_chunks(
    log_write& to, replica_tracker& replicas,
    const std::function<bool(partition_key)>& is_owned) {
  constexpr std::size_t bytes_per_write = 1u << 20;
  for (std::size_t bytes = 0; has_chunk(replicas) && bytes < bytes_per_write;) {
    auto& next = queue_.front();
    // Its first chunk would abort a snapshot that the new owner is sending.
    if (!next.is_initial && !next.chunks.begun()
        && !is_owned(next.chunks.key())) {
      queue_.pop_front();
      continue;
    }
    auto chunk = next.chunks.take();
    auto encoded = to.put(chunk);
    bytes += chunk.body.size();
    if (!next.is_initial)
      replicas.add_chunk(chunk, encoded);
    else if (next.chunks.done())
      release_entries(chunk.key, to);
    if (next.chunks.done())
      queue_.pop_front();
  }
}

void snapshot_queue::release_entries(partition_key key, log_write& to) {
  auto waiting = std::move(waiting_entries_.extract(key).mapped());
  std::ranges::move(waiting.parts, std::back_inserter(to.parts));
  std::ranges::move(waiting.own_entries, std::back_inserter(to.own_entries));
}

void snapshot_queue::finish_initial_before(
    const log_record& record, const std::function<log_write&()>& next_write) {
  if (!waiting_entries_.contains(record.key))
    return;
  auto found = std::ranges::find_if(queue_, [&](auto& one) {
    return one.is_initial && one.chunks.key() == record.key;
  });
  if (found == queue_.end() || record.epoch <= found->chunks.last().epoch)
    return;
  do
    next_write().put(found->chunks.take());
  while (!found->chunks.done());
  release_entries(record.key, next_write());
  queue_.erase(found);
}

} // namespace troupe::replication
