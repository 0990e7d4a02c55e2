#include <troupe/cluster/replication/replica_tracker.hpp>

#include <algorithm>

namespace troupe::replication {

namespace {

// A request of this size takes no further records.
constexpr std::size_t request_bytes = 1u << 20;

std::string erase_record(partition_key key, entry_id last) {
  std::string out;
  write({log_record::kind::erase, key, last.epoch}, out);
  return out;
}

} // namespace

replica_tracker::progress* replica_tracker::find(partition_info& part,
                                                 node_id node) {
  auto i = std::find_if(part.followers.begin(), part.followers.end(),
                        [&](auto& one) { return one.node == node; });
  return i == part.followers.end() ? nullptr : &*i;
}

void replica_tracker::stop_replicating(boot_time now, progress& replica,
                                       progress::stage next) {
  if (replica.state == progress::stage::replicating)
    replica.lagging_since = now;
  replica.state = next;
  replica.is_receiving = false;
  replica.buffered.reset();
}

void replica_tracker::assign(boot_time now, partition_key key,
                             const replica_set& replicas, node_id self,
                             bool is_running, replica_counts counts) {
  auto& part = partitions_[key];
  watch(key, part);
  part.learner = replicas.learner;
  part.owner_in_sync = replicas.nodes.empty() || replicas.has(self);
  part.owner_is_learner = replicas.learner == self;
  part.reported_at = boot_time{0};
  auto before = std::exchange(part.followers, {});
  auto add = [&](node_id node, bool is_in_sync) {
    auto old = std::find_if(before.begin(), before.end(),
                            [&](auto& one) { return one.node == node; });
    bool known = old != before.end();
    auto& one =
        part.followers.emplace_back(known ? std::move(*old) : progress{});
    if (known)
      old->node = {};
    one.node = node;
    one.is_required = is_in_sync || one.is_required; // once caught up
    if (known)
      return;
    auto& to = peers_[node];
    if (!to.connected)
      return stop_replicating(now, one, progress::stage::unavailable);
    if (!is_in_sync && is_backlogged(to))
      return stop_replicating(now, one, progress::stage::throttled);
    one.first_sequence = begin_request(to); // its earlier data may be gone
    probe(key, part, one);
  };
  for (auto node : replicas.nodes)
    if (node != self)
      add(node, true);
  if (replicas.learner && replicas.learner != self)
    add(replicas.learner, false);
  // A removed replica is told through the log stream, because its own map may
  // be out of date.
  part.is_running = part.has_run = is_running;
  part.is_fully_replicated = replicas.places() >= counts.wanted;
  part.surplus =
      static_cast<std::int8_t>(replicas.nodes.size() - counts.minimum);
  part.too_few = part.surplus < 0;
  check_space(key, part);
  for (auto& one : before) {
    if (!one.node)
      continue;
    // A learner that refuses records has commits that were since abandoned.
    if (is_running && part.last.epoch && !one.is_required
        && one.state == progress::stage::unavailable
        && peers_[one.node].connected)
      enqueue(one.node, key, 0, erase_record(key, part.last));
    else if (std::ranges::count(part.removed, one.node) == 0)
      part.removed.push_back(one.node);
  }
  send_erasures(key, part);
  advance_commit(key, part);
}

void replica_tracker::add_spare(partition_key key, node_id node) {
  auto* found = partitions_.find(key);
  if (!found || find(*found, node))
    return;
  if (std::ranges::count(found->removed, node) == 0)
    found->removed.push_back(node);
  send_erasures(key, *found);
}

void replica_tracker::dismiss(partition_key key, node_id node) {
  auto* part = partitions_.find(key);
  if (part && part->is_running && part->last.epoch && !find(*part, node)
      && std::ranges::any_of(part->followers, &progress::is_required)
      && peers_[node].connected)
    enqueue(node, key, 0, erase_record(key, part->last));
}

// Disconnected nodes are told when they reconnect.
void replica_tracker::send_erasures(partition_key key, partition_info& part) {
  if (!part.is_running || !part.is_fully_replicated || !part.last.epoch
      || part.removed.empty())
    return;
  auto bytes = erase_record(key, part.last);
  std::erase_if(part.removed, [&](node_id node) {
    if (find(part, node))
      return true; // it is a replica again
    if (!peers_[node].connected)
      return false;
    enqueue(node, key, 0, bytes);
    return true;
  });
}

void replica_tracker::drop(partition_key key) {
  partitions_.erase(key);
  out_of_space_.erase(key);
}

// Asks whether the replica has the last entry. A rejection describes its log.
void replica_tracker::probe(partition_key key, const partition_info& part,
                            progress& replica) {
  replica.state = progress::stage::replicating;
  replica.buffered.reset();
  if (part.last.index == 0)
    return; // the first entry serves as the probe
  std::string record;
  write({log_record::kind::probe, key, part.last.epoch, part.last.index},
        record);
  enqueue(replica.node, key, part.last.index, record);
}

// Returns the sequence of a new request, which excludes all pending records.
std::uint64_t replica_tracker::begin_request(peer& to) {
  if (!to.pending.empty() && to.pending.back().records.empty()) // only the last
    to.pending.pop_back();
  to.pending.emplace_back();
  return to.next_sequence + to.pending.size() - 1;
}

void replica_tracker::enqueue(node_id to, partition_key key,
                              std::uint64_t index, std::string_view records) {
  auto& target = peers_[to];
  auto& all = target.pending;
  if (all.empty() || all.back().records.size() >= request_bytes)
    all.emplace_back();
  auto& last = all.back();
  if (last.records.empty() && all.size() == 1) {
    last.records.reserve(target.last_bytes * 3 / 2);
    last.last_indexes.reserve(target.last_runs * 3 / 2);
  }
  last.records += records;
  if (last.last_indexes.empty() || last.last_indexes.back().first != key)
    last.last_indexes.emplace_back(key, index);
  else
    last.last_indexes.back().second =
        std::max(last.last_indexes.back().second, index);
}

// An earlier actor may have written other entries at these indexes, and been
// rejected by followers that knew its successor.
void replica_tracker::begin_epoch(partition_info& part, std::uint64_t index) {
  auto before = index - 1;
  part.synced = std::min(part.synced, before);
  part.committed = std::min(part.committed, before);
  for (auto& replica : part.followers) {
    replica.matched = std::min(replica.matched, before);
    auto& to = peers_[replica.node];
    if (!to.connected)
      continue;
    replica.state = progress::stage::replicating;
    replica.buffered.reset();
    replica.first_sequence = begin_request(to);
  }
}

void replica_tracker::add(const log_record& entry, std::string_view bytes,
                          std::size_t count) {
  auto* found = partitions_.find(entry.key);
  if (!found)
    return;
  auto& part = *found;
  if (part.last.epoch != entry.epoch) {
    begin_epoch(part, entry.index);
    std::erase_if(commits_, [&](auto& one) { return one.first == entry.key; });
  }
  part.last = {entry.epoch, entry.index + count - 1};
  part.idle_since = boot_time{0};
  part.is_announced = false;
  watch(entry.key, part);
  for (auto& replica : part.followers)
    if (replica.state == progress::stage::replicating)
      enqueue(replica.node, entry.key, part.last.index, bytes);
    else if (replica.buffered)
      replica.buffered.own() += bytes;
}

std::uint64_t replica_tracker::committed(partition_key key) const {
  auto* found = partitions_.find(key);
  return found && found->has_run ? found->committed : 0;
}

void replica_tracker::add_chunk(const log_record& chunk,
                                std::string_view bytes) {
  auto* found = partitions_.find(chunk.key);
  if (!found)
    return;
  for (auto& replica : found->followers)
    if (replica.state == progress::stage::replicating) {
      enqueue(replica.node, chunk.key, 0, bytes);
      auto& to = peers_[replica.node];
      to.pending.back().chunk_bytes += bytes.size();
      to.chunk_bytes += bytes.size();
    }
}

bool replica_tracker::can_add_chunk(partition_key key) const {
  constexpr std::size_t window = 4u << 20;
  auto* found = partitions_.find(key);
  return !found || std::ranges::none_of(found->followers, [&](auto& one) {
    auto& to = peers_.at(one.node);
    return one.state == progress::stage::replicating && !to.is_bypassed
           && to.chunk_bytes >= window;
  });
}

// An earlier actor may have written other entries at these indexes.
void replica_tracker::mark_synced(partition_key key, entry_id last) {
  auto* found = partitions_.find(key);
  if (!found || found->last.epoch != last.epoch)
    return;
  found->synced = last.index;
  advance_commit(key, *found);
}

void replica_tracker::advance_commit(partition_key key, partition_info& part) {
  auto committed = part.synced;
  for (auto& replica : part.followers)
    if (replica.is_required)
      committed = std::min(committed, replica.matched);
  if (committed <= part.committed)
    return;
  part.committed = committed;
  commits_.emplace_back(key, committed);
}

void replica_tracker::acknowledge(
    boot_time now, node_id by, std::uint64_t sequence,
    const std::vector<rejected_append>& rejections) {
  if (sequence >= peers_[by].next_sequence)
    return; // a response to this node's previous incarnation
  auto replica_of =
      [&](partition_key key) -> std::pair<partition_info*, progress*> {
    auto* found = partitions_.find(key);
    if (!found)
      return {};
    return {found, find(*found, by)};
  };
  for (auto& one : rejections) {
    auto [part, replica] = replica_of(one.key);
    if (!replica || sequence < replica->first_sequence
        || !(replica->state == progress::stage::replicating
             || (replica->state == progress::stage::catching_up
                 && one.is_stale)))
      continue;
    bool is_ahead = one.is_ahead && by != part->learner;
    bool refuses = one.is_stale || is_ahead;
    stop_replicating(now, *replica,
                     refuses ? progress::stage::unavailable
                             : progress::stage::catching_up);
    replica->first_sequence = sequence;
    replica->is_ahead = is_ahead;
    if (refuses)
      part->reported_at = boot_time{0};
    else
      peers_[by].gaps.push_back({one.key, by, one.epoch_ends, 0, sequence});
  }
  auto& from = peers_[by];
  from.acknowledged_at = now;
  auto& inflight = from.inflight;
  for (; !inflight.empty() && inflight.front().sequence <= sequence;
       inflight.pop_front()) {
    from.inflight_bytes -= inflight.front().content.bytes;
    from.chunk_bytes -= inflight.front().content.chunk_bytes;
    auto confirm = [&](auto& one) {
      auto [key, last_index] = one;
      auto [part, replica] = replica_of(key);
      if (!replica || replica->state != progress::stage::replicating
          || inflight.front().sequence < replica->first_sequence)
        return;
      replica->matched = std::max(replica->matched, last_index);
      replica->is_required =
          replica->is_required || (last_index > 0 && !disks_.is_slow(by));
      advance_commit(key, *part);
    };
    each_warmed(
        inflight.front().content.last_indexes,
        [&](auto& one) { warm(one.first); }, confirm);
  }
}

void replica_tracker::connected(node_id node) {
  auto& to = peers_[node];
  if (std::exchange(to.connected, true))
    return;
  for (auto& [key, part] : partitions_) {
    send_erasures(key, part);
    if (auto* replica = find(part, node)) {
      replica->first_sequence = to.next_sequence;
      probe(key, part, *replica);
    }
  }
}

void replica_tracker::disconnected(boot_time now, node_id node) {
  auto& to = peers_[node];
  auto next = to.next_sequence;
  disks_.forget(node);
  to = {};
  to.next_sequence = next;
  for (auto& [key, part] : partitions_)
    if (auto* replica = find(part, node))
      stop_replicating(now, *replica, progress::stage::unavailable);
}

std::vector<append_request> replica_tracker::take_requests(boot_time now) {
  std::vector<append_request> out;
  for (auto& [node, to] : peers_)
    send_catch_up(to);
  for (auto& [node, to] : peers_)
    for (; !to.pending.empty(); to.pending.pop_front()) {
      auto& next = to.pending.front();
      if (next.records.empty())
        continue;
      to.last_bytes = next.bytes = next.records.size();
      to.last_runs = next.last_indexes.size();
      to.inflight_bytes += next.bytes;
      out.push_back({node, to.next_sequence, std::exchange(next.records, {})});
      to.inflight.push_back({to.next_sequence++, now, std::move(next)});
    }
  return out;
}

bool replica_tracker::has_output() const {
  return !commits_.empty()
         || std::any_of(peers_.begin(), peers_.end(), [](auto& kv) {
              auto& all = kv.second.pending;
              return can_read_gap(kv.second) || can_send_catch_up(kv.second)
                     || std::any_of(all.begin(), all.end(), [](auto& one) {
                          return !one.records.empty();
                        });
            });
}

std::size_t replica_tracker::outstanding_bytes(const peer& to) {
  auto out = to.inflight_bytes;
  for (auto& one : to.pending)
    out += one.records.size();
  return out;
}

std::size_t replica_tracker::unacknowledged_bytes() const {
  std::size_t awaited = 0, bypassed = 0;
  for (auto& [node, to] : peers_)
    (to.is_bypassed ? bypassed : awaited) +=
        outstanding_bytes(to) + to.buffered_bytes;
  return awaited + std::min(bypassed, backlog_max_);
}

} // namespace troupe::replication
