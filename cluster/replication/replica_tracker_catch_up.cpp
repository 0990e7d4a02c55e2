// Catch-up: how an owner sends a follower its missing entries.
#include <troupe/cluster/replication/replica_tracker.hpp>

#include <algorithm>

namespace troupe::replication {

// Gaps wait while this much is outstanding, as new entries queue behind them.
static constexpr std::size_t catch_up_window_bytes = 4u << 20;

bool replica_tracker::can_read_gap(const peer& to) {
  return !to.gaps.empty() && !to.is_reading && to.catch_ups.empty()
         && outstanding_bytes(to) < catch_up_window_bytes;
}

// Null if the gap is obsolete.
replica_tracker::progress* replica_tracker::replica_with(const gap& missing) {
  auto* found = partitions_.find(missing.key);
  auto* replica = found ? find(*found, missing.node) : nullptr;
  if (!replica || replica->state != progress::stage::catching_up
      || replica->first_sequence != missing.sequence)
    return nullptr;
  return replica;
}

// A gap ends at the entry that is last when its turn comes. If a large initial
// snapshot delays that entry's sync, other gaps go first. [INV-KEEP-7]
std::vector<gap> replica_tracker::take_gaps() {
  constexpr std::ptrdiff_t waiting_max = 8;
  std::vector<gap> out;
  for (auto& [node, to] : peers_)
    for (std::ptrdiff_t waiting = 0;
         can_read_gap(to)
         && waiting < std::min(waiting_max, std::ssize(to.gaps));) {
      auto next = to.gaps.begin() + waiting;
      if (auto* replica = replica_with(*next)) {
        auto& part = *partitions_.find(next->key);
        if (!replica->buffered && !next->rest) {
          next->last_index = part.last.index;
          if (waiting == 0 || part.synced >= next->last_index)
            replica->buffered.own();
        }
        if (part.synced < next->last_index) {
          ++waiting;
          continue;
        }
        to.is_reading = true;
        next->blocks_commits = replica->is_required || part.too_few;
        out.push_back(std::move(*next));
      }
      to.gaps.erase(next);
    }
  return out;
}

void replica_tracker::fill(const gap& missing,
                           std::optional<std::vector<std::string>> records) {
  auto& to = peers_[missing.node];
  to.is_reading = false;
  if (!records) {
    if (auto* replica = replica_with(missing)) {
      stop_replicating(replica->lagging_since, *replica,
                       progress::stage::read_failed);
      // A disk restored from an older copy has less than it acknowledged.
      auto end = std::ranges::find(missing.epoch_ends,
                                   partitions_.find(missing.key)->last.epoch,
                                   &entry_id::epoch);
      replica->matched = end == missing.epoch_ends.end()
                             ? 0
                             : std::min(replica->matched, end->index);
    }
    return;
  }
  if (auto* replica = replica_with(missing)) {
    replica->is_receiving = true;
    if (missing.rest) {
      for (auto& part : *records)
        enqueue(missing.node, missing.key, 0, part);
      return continue_gap(to, missing);
    }
  }
  auto& all = to.catch_ups.emplace_back(catch_up{missing, std::move(*records)});
  for (auto& part : all.parts)
    all.bytes += part.size();
  send_catch_up(to);
}

// A long copy yields only to new gaps that block commits, so few are open.
void replica_tracker::continue_gap(peer& to, gap missing) {
  to.gaps.push_front(std::move(missing));
  std::stable_partition(to.gaps.begin(), to.gaps.end(), [&](const gap& one) {
    auto* replica = replica_with(one);
    return !replica
           || (!one.rest
               && (replica->is_required || partitions_.find(one.key)->too_few));
  });
}

bool replica_tracker::can_send_catch_up(const peer& to) {
  return !to.catch_ups.empty() && to.inflight_bytes < catch_up_window_bytes;
}

// The replica is `catching_up` until the last part is sent. If it rejects an
// earlier part, it also rejects the last.
void replica_tracker::send_catch_up(peer& to) {
  // Obsolete data may be large, so free it even while the window is full.
  while (!to.catch_ups.empty() && !replica_with(to.catch_ups.front().missing))
    to.catch_ups.pop_front();
  if (!can_send_catch_up(to))
    return;
  auto& from = to.catch_ups.front();
  auto& missing = from.missing;
  auto* replica = replica_with(missing);
  if (from.bytes <= catch_up_window_bytes
      || from.next + 1 == from.parts.size()) {
    finish_catch_up(from, *partitions_.find(missing.key), *replica);
    return to.catch_ups.pop_front();
  }
  for (auto bytes = to.inflight_bytes;
       bytes < catch_up_window_bytes && from.next + 1 < from.parts.size();) {
    auto part = std::move(from.parts[from.next++]);
    enqueue(missing.node, missing.key, 0, part);
    bytes += part.size();
    from.bytes -= part.size();
  }
}

void replica_tracker::finish_catch_up(catch_up& from, partition_info& part,
                                      progress& replica) {
  auto& missing = from.missing;
  replica.first_sequence = begin_request(peers_[missing.node]);
  if (from.parts.empty() && (!replica.buffered || replica.buffered->empty()))
    return probe(missing.key, part, replica);
  replica.state = progress::stage::replicating;
  // An index would make the replica required while it lacks later entries.
  bool dropped_buffer =
      !replica.buffered && missing.last_index < part.last.index;
  for (auto i = from.next; i < from.parts.size(); ++i)
    enqueue(missing.node, missing.key,
            i + 1 == from.parts.size() && !dropped_buffer ? missing.last_index
                                                          : 0,
            from.parts[i]);
  // One record at a time, because the whole buffer may exceed a frame.
  if (replica.buffered)
    for_each_record(*replica.buffered,
                    [&](const log_record& one, std::string_view bytes) {
                      enqueue(missing.node, missing.key, one.index, bytes);
                    });
  else if (dropped_buffer)
    probe(missing.key, part, replica);
  replica.buffered.reset();
}

} // namespace troupe::replication
