#include <troupe/cluster/replication/replicator.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe::replication {

replicator::replicator(config settings, const log_view& log,
                       record_sink accepted)
    : self_(settings.self),
      sequence_base_(settings.started.value << 40),
      uncommitted_bytes_max_(settings.uncommitted_bytes_max),
      accepted_(std::move(accepted)),
      replicas_(settings.uncommitted_bytes_max / 4) {
  use_log(log);
}

void replicator::use_log(const log_view& log) {
  log_ = &log;
  log_tail_.read_from([&log](auto key) { return log.summary_of(key); });
}

log_write& replicator::next_write() {
  if (queued_.empty() || queued_.back().is_full())
    queued_.emplace_back().part_capacity = last_write_bytes_ * 3 / 2;
  return queued_.back();
}

// -- partitions of this node --------------------------------------------------

auto replicator::append(const entry_batch& batch) -> append_result {
  log_record entry{log_record::kind::entry, batch.key, batch.epoch,
                   batch.previous.index + 1, batch.previous.epoch};
  entry.committed =
      std::min(replicas_.committed(batch.key), batch.previous.index);
  if (!log_tail_.append_local(self_, entry, batch.bodies.size()))
    return entry.previous_epoch != entry.epoch && owns(batch.key)
               ? append_result::stale_start
               : append_result::replaced;
  auto* waiting = snapshots_.waiting_entries(batch.key);
  auto& to = waiting ? *waiting : next_write();
  auto& part = to.last_part();
  auto begin = part.size();
  auto next = entry;
  for (auto body : batch.bodies) {
    next.body = body;
    write(next, part);
    next.previous_epoch = batch.epoch;
    ++next.index;
  }
  to.records += batch.bodies.size();
  to.own_bytes += part.size() - begin;
  to.own_entries.push_back({batch.key, {batch.epoch, next.index - 1}});
  replicas_.add(entry, std::string_view{part}.substr(begin),
                batch.bodies.size());
  return append_result::accepted;
}

void replicator::add_snapshot(partition_key key, entry_id last,
                              snapshot_bytes bytes) {
  snapshots_.add({key, last, std::move(bytes)}, queued_.size());
}

void replicator::add_initial_snapshot(partition_key key, entry_id last,
                                      snapshot_bytes bytes) {
  // An actor that was replaced while it loaded would abort a snapshot that the
  // new owner is sending.
  if (log_tail_.owner(key) && !owns(key))
    return;
  snapshots_.cancel(key);
  bool replaces_all = log_tail_.needs_reset(self_, key, last);
  if (replaces_all)
    log_tail_.erase(key);
  if (log_tail_.start_from(key, last)) // else the first entry fails too
    snapshots_.add_initial({key, last, std::move(bytes), replaces_all},
                           queued_.size());
}

// -- the map ------------------------------------------------------------------

void replicator::assign(boot_time now, partition_key key,
                        const assignment& assigned, replica_counts counts) {
  log_tail_.learn(key, assigned);
  if (assigned.owner != self_ || assigned.stage == stage::unassigned) {
    if (auto end =
            replicas_.unannounced_commit(key)) // the next owner may never run
      learn_commit(key, *end);
    return replicas_.drop(key);
  }
  replicas_.assign(now, key,
                   assigned.replicas ? *assigned.replicas : replica_set{},
                   self_, assigned.is_open(), counts);
  if (assigned.stage == stage::pausing && !assigned.serves)
    replicas_.mark_pausing(key);
  TROUPE_ASSERT(assigned.stage != stage::starting
                    || replicas_.committed(key) == 0,
                "[INV-KEEP-10] a starting owner would announce a commit");
}

void replicator::open(boot_time now, std::span<const partition_key> spare) {
  TROUPE_ASSERT(!is_open_, "[INV-KEEP-14] only owners may order deletions now");
  is_open_ = true;
  for (auto key : spare)
    erase(key);
  accept_deferred(now);
}

void replicator::drop(partition_key key) {
  replicas_.drop(key);
  erase(key);
}

void replicator::install(chunked_snapshot piece) {
  snapshots_.cancel(piece.key());
  while (!piece.done())
    if (auto chunk = piece.take(); log_tail_.install(chunk))
      next_write().put(chunk);
}

void replicator::erase(partition_key key) {
  next_write().put({log_record::kind::erase, key, log_->last(key).epoch});
  log_tail_.erase(key);
}

// -- other nodes --------------------------------------------------------------

// Owners may learn too late that this disk is full. The rest of the log's last
// file is reserved for deletions and for this node's own partitions.
bool replicator::has_space_for(std::size_t bytes) {
  constexpr std::size_t half_a_file = 8u << 20;
  starved_bytes_ = log_->is_starved() ? starved_bytes_ + bytes : 0;
  return starved_bytes_ <= half_a_file;
}

void replicator::receive(boot_time now, node_id from, std::uint64_t sequence,
                         std::string_view records) {
  if (is_open_ && deferred_.empty() && has_space_for(records.size())) {
    // A malformed request is not acknowledged, so its sender times out.
    if (auto rejections = accept(now, from, records))
      queued_.back().acknowledgements.push_back(
          {from, {sequence, std::move(*rejections)}});
    return;
  }
  deferred_.push_back({from, sequence, std::string{records}});
  // A deletion makes the earlier records irrelevant, so it need not wait.
  if (is_open_)
    for_each_record(records,
                    [&](const log_record& record, std::string_view encoded) {
                      if (record.type == log_record::kind::erase)
                        accept(now, from, encoded);
                    });
}

void replicator::accept_deferred(boot_time now) {
  for (auto& one : std::exchange(deferred_, {}))
    receive(now, one.from, one.sequence, one.records);
}

std::optional<std::vector<rejected_append>>
replicator::accept(boot_time now, node_id from, std::string_view records) {
  TROUPE_ASSERT(is_open_, "[INV-KEEP-5] records are accepted before the map");
  if (snapshots_.has_initial())
    for_each_record(records, [&](const log_record& record, auto) {
      snapshots_.finish_initial_before(
          record, [this]() -> log_write& { return next_write(); });
    });
  auto& to = next_write();
  auto& part = to.last_part();
  auto begin = part.size();
  auto accepted = log_tail_.accepted_count();
  auto backfilled = log_tail_.backfilled_count();
  auto rejections = log_tail_.accept(from, records, part);
  to.records += log_tail_.accepted_count() - accepted;
  if (log_tail_.backfilled_count() > backfilled)
    catches_up_until_ = now + std::chrono::seconds{2};
  if (accepted_)
    accepted_(std::string_view{part}.substr(begin));
  return rejections;
}

void replicator::receive(boot_time now, node_id from, replica_report report) {
  for (auto key : report.spare)
    replicas_.add_spare(key, from);
  if (report.sequence == 0)
    return;
  for (auto& one : report.rejections)
    one.is_ahead = log_tail_.is_ahead(from, one);
  if (report.write_time > boot_time{0})
    replicas_.add_write_time(from, report.write_time);
  replicas_.acknowledge(now, from, report.sequence - sequence_base_,
                        report.rejections);
}

// The peer's next process may use the same sequences.
void replicator::session_ended(boot_time now, node_id peer) {
  replicas_.disconnected(now, peer);
  std::erase_if(deferred_, [&](auto& one) { return one.from == peer; });
  auto is_to_peer = [&](auto& one) { return one.to == peer; };
  std::erase_if(synced_, is_to_peer);
  if (current_)
    std::erase_if(current_->content.acknowledgements, is_to_peer);
  for (auto& one : queued_)
    std::erase_if(one.acknowledgements, is_to_peer);
}

void replicator::learn_commit(partition_key key, entry_id last) {
  if (log_tail_.commit(key, last))
    next_write().put({log_record::kind::commit, key, last.epoch, last.index});
}

// An in-sync replica may have missed the commit index. Any other requester
// usually has an obsolete replica.
void replicator::repair_refused(partition_key key, node_id requester,
                                bool is_intact_here) {
  replicas_.announce_again(key);
  if (is_intact_here)
    replicas_.dismiss(key, requester);
}

// -- the disk -----------------------------------------------------------------

bool replicator::has_write() const {
  return !queued_.empty() || snapshots_.has_chunk(replicas_);
}

std::vector<std::string> replicator::begin_write(boot_time now) {
  TROUPE_ASSERT(!current_, "[INV-KEEP-6] a log write would overtake another");
  auto& content = current_.emplace(running_write{{}, now}).content;
  if (!queued_.empty()) {
    content = std::move(queued_.front());
    queued_.pop_front();
    snapshots_.queued_write_begins();
  }
  snapshots_.take_chunks(content, replicas_,
                         [this](auto key) { return owns(key); });
  for (auto& part : content.parts)
    current_->bytes += part.size();
  if (content.parts.size() == 1)
    last_write_bytes_ = current_->bytes;
  return std::exchange(content.parts, {});
}

log_write replicator::write_done(boot_time now) {
  TROUPE_ASSERT(current_, "[INV-KEEP-2] a sync without a write");
  auto done = *std::exchange(current_, std::nullopt);
  if (done.bytes > 0) {
    // A node that catches up writes much at once, which does not make it slow.
    last_write_time_ =
        (now - done.began)
        / static_cast<std::int64_t>(1 + done.bytes / chunk_bytes);
    replicas_.add_write_time(self_, last_write_time_);
  }
  each_warmed(
      done.content.own_entries, [&](auto& one) { replicas_.warm(one.first); },
      [&](auto& one) { replicas_.mark_synced(one.first, one.second); });
  for (auto& one : done.content.acknowledgements) {
    one.report.write_time = last_write_time_;
    synced_.push_back(std::move(one));
  }
  return std::move(done.content);
}

void replicator::read_done(const gap& read,
                           std::optional<std::vector<std::string>> data) {
  if (!owns(read.key))
    data.reset(); // the log may already have another owner's entries
  replicas_.fill(read, std::move(data));
}

auto replicator::take_output(boot_time now, bool disk_is_free, bool may_write)
    -> output {
  output out;
  if (disk_is_free && may_write && has_write())
    out.write = begin_write(now);
  if (disk_is_free)
    out.requests = replicas_.take_requests(now);
  for (auto& one : out.requests)
    one.sequence += sequence_base_;
  out.acknowledgements.swap(synced_);
  out.reads = replicas_.take_gaps();
  for (auto& one : out.reads)
    TROUPE_ASSERT(one.last_index <= replicas_.synced_index(one.key),
                  "[INV-KEEP-7] entry {} is read before its sync",
                  one.last_index);
  out.commits = replicas_.take_commits();
  for (auto& one : out.commits)
    log_tail_.warm(one.first);
  std::erase_if(out.commits,
                [&](auto& one) { return !owns(one.first); }); // [INV-KEEP-5]
  return out;
}

// -- the clock ----------------------------------------------------------------

std::vector<finding>
replicator::tick(boot_time now, boot_time timeout, node_capacity capacity,
                 const std::function<bool(node_id)>& is_gone) {
  constexpr boot_time interval_max = std::chrono::milliseconds{25};
  update_congestion();
  if (now - replicas_checked_ < std::min(timeout / 10, interval_max))
    return {};
  replicas_checked_ = now;
  announce_commits(now);
  if (std::ranges::binary_search(capacity.full, self_))
    capacity.full.clear(); // nothing is recorded here, so all replicas may stay
  if (!std::ranges::binary_search(capacity.staying, self_))
    capacity.staying.clear(); // a full replica may have to take over
  replicas_.set_capacity(std::move(capacity));
  auto findings = replicas_.check_replicas(now, now - timeout, is_gone);
  snapshots_.reorder(replicas_);
  abandon_partial_snapshots(now);
  return findings;
}

void replicator::update_congestion() {
  auto unsynced = current_ ? current_->content.own_bytes : 0;
  for (auto& one : queued_)
    unsynced += one.own_bytes;
  is_congested_ = std::max(unsynced, replicas_.unacknowledged_bytes())
                  >= uncommitted_bytes_max_ / (is_congested_ ? 2 : 1);
}

void replicator::announce_commits(boot_time now) {
  for (auto& [key, last] : replicas_.take_idle_commits(now)) {
    log_record record{log_record::kind::commit, key, last.epoch, last.index};
    log_tail_.append_local(self_, record);
    replicas_.add_chunk(record, next_write().put(record));
  }
}

// The sender of a partial snapshot may be gone, or have chosen another learner.
// The chunks would block compaction and the partition's repair forever.
void replicator::abandon_partial_snapshots(boot_time now) {
  if (now - snapshots_checked_
      < std::chrono::seconds{log_->is_damaged() ? 3 : 60})
    return;
  snapshots_checked_ = now;
  auto keys = log_tail_.stalled_snapshots();
  std::erase_if(keys, [&](auto key) { return snapshots_.contains(key); });
  if (keys.empty())
    return;
  for (auto key : keys)
    log_tail_.discard_partial_snapshot(key);
  next_write().abandoned_snapshots = std::move(keys);
  queued_.emplace_back(); // new snapshots must begin after that write
}

} // namespace troupe::replication
