#include <troupe/runtime/node/disk/disk_writer.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/log/crc32c.hpp>
#include <troupe/runtime/log/read_retry.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

disk_writer::disk_writer(std::unique_ptr<disk::raft_store> store,
                         disk::partition_state_files states,
                         std::unique_ptr<disk::event_log> events,
                         std::uint64_t keep_tail, callbacks calls,
                         raft_log_mirror map)
    : store_(std::move(store)),
      map_(std::move(map)),
      states_(std::move(states)),
      keep_tail_(keep_tail),
      calls_(std::move(calls)),
      entries_(
          std::move(events),
          [this](const disk::refusal& reason) { fail(reason); },
          calls_.entries_written),
      thread_([this] { run(); }) {
}

disk_writer::~disk_writer() {
  stop();
}

void disk_writer::enqueue(job work) {
  {
    std::lock_guard guard{mutex_};
    jobs_.push_back(std::move(work));
  }
  work_.notify_one();
}

void disk_writer::enqueue(state_job work) {
  {
    std::lock_guard guard{mutex_};
    state_jobs_.push_back(std::move(work));
  }
  work_.notify_one();
}

void disk_writer::perform(const persist& work) {
  enqueue(work.batch);
}

void disk_writer::perform(const save_snapshot& work) {
  enqueue(snapshot{work.meta, work.bytes, false});
}

void disk_writer::perform(const store_snapshot& work) {
  enqueue(snapshot{work.meta, work.bytes, true});
}

void disk_writer::perform(const keep_on_disk& work, const std::string& region) {
  enqueue(state_job{state_job::task::save, work.key, region, work.epoch,
                    work.state});
}

void disk_writer::perform(const drop_from_disk& work,
                          const std::string& region) {
  enqueue(state_job{state_job::task::drop, work.key, region});
}

void disk_writer::drop_states_except(std::vector<std::string> regions) {
  enqueue(state_job{
      state_job::task::drop_others, {}, {}, {}, {}, std::move(regions)});
}

// Entries may be scattered over their log, and Raft writes cannot wait long.
void disk_writer::perform(const read_from_disk& work,
                          const std::string& region) {
  if (!entries_.reaches(work.key, work.epoch))
    return enqueue(
        state_job{state_job::task::read, work.key, region, work.epoch});
  reader_.give([this, work, region] {
    auto found = work.starts_here ? entries_.reference(work.key)
                                  : entries_.load(work.key);
    if (!found.problem.empty())
      calls_.state_unreadable(region, work.key.partition,
                              {disk::errc::corrupt, found.problem});
    calls_.done({disk_done::kind::state_read, 0, work.key, work.epoch,
                 std::move(found)});
  });
}

// Safe on any thread, because a state file appears atomically.
bool disk_writer::has_state(partition_key key, const std::string& region,
                            epoch at) const {
  return entries_.reaches(key, at) || states_.has(region, key.partition, at);
}

std::optional<boot_time> disk_writer::writes_since() const {
  auto log = writes_.since();
  auto events = entries_.writes().since();
  return log && events ? std::min(*log, *events) : log ? log : events;
}

void disk_writer::stop() {
  {
    std::lock_guard guard{mutex_};
    stopping_ = true;
  }
  work_.notify_one();
  if (thread_.joinable())
    thread_.join();
  reader_.stop();
}

void disk_writer::run() {
  name_thread("troupe.raftlog");
  constexpr auto check_interval = std::chrono::seconds{5};
  // These bound the delay of Raft log writes.
  constexpr std::size_t batch_states_max = 64;
  constexpr std::size_t batch_bytes_max = 4 << 20;
  for (;;) {
    std::deque<job> jobs;
    std::deque<state_job> states;
    std::optional<bool> map_check;
    {
      std::unique_lock guard{mutex_};
      work_.wait_until(guard, next_check_, [this] {
        return stopping_ || !jobs_.empty() || !state_jobs_.empty()
               || map_check_;
      });
      map_check.swap(map_check_);
      if (stopping_ && jobs_.empty() && state_jobs_.empty() && !map_check)
        return;
      jobs.swap(jobs_);
      std::size_t bytes = 0;
      while (!state_jobs_.empty() && states.size() < batch_states_max
             && bytes < batch_bytes_max) {
        auto& next = state_jobs_.front();
        bytes += next.type == state_job::task::read ? batch_bytes_max
                 : next.content.present             ? next.content.bytes->size()
                                                    : 0;
        states.push_back(std::move(next));
        state_jobs_.pop_front();
      }
    }
    if (auto now = std::chrono::steady_clock::now(); now >= next_check_) {
      next_check_ = now + check_interval;
      retry_next_file(now);
      calls_.check_space(store_->space_low() || entries_.is_starved());
    }
    disk::result<void> done;
    while (done && !jobs.empty()) {
      if (std::holds_alternative<raft::persist_batch>(jobs.front())) {
        done = write_batches(jobs);
      } else {
        auto work = std::get<snapshot>(jobs.front());
        jobs.pop_front();
        done = write(work);
      }
    }
    if (done && map_check)
      done = repair_map(*map_check);
    if (done && !states.empty())
      done = run_state_jobs(states);
    if (!done)
      return fail(done.error());
  }
}

// As `entry_writer::check_space` does for the event log.
void disk_writer::retry_next_file(std::chrono::steady_clock::time_point now) {
  if (!store_->space_low() || now < next_attempt_)
    return;
  next_attempt_ = now + std::chrono::seconds{30};
  if (auto disk = disk_space_at(store_->directory());
      !disk || disk->free >= disk_space::enough_bytes / 2)
    store_->ask_for_next_file();
}

void disk_writer::fail(const disk::refusal& reason) {
  if (reason.code == disk::errc::not_found) // a file that the node created
    return calls_.failed(
        {errc::data_directory,
         reason.what + "; it seems that "
             + disk::parent_directory(store_->directory())
             + " was deleted, moved or emptied while the node ran",
         "start it with the moved directory; or with an empty one, if other "
         "nodes have its data"});
  calls_.failed({errc::data_directory, reason.what,
                 "repair the disk, then restart the node"});
}

disk::result<void> disk_writer::write_batches(std::deque<job>& jobs) {
  std::vector<raft::persist_batch> batches;
  while (!jobs.empty()
         && std::holds_alternative<raft::persist_batch>(jobs.front())) {
    batches.push_back(std::move(std::get<raft::persist_batch>(jobs.front())));
    jobs.pop_front();
  }
  auto began = boot_now();
  writes_.began(began);
  auto written = store_->write(batches);
  writes_.ended();
  calls_.log_written(boot_now() - began);
  if (written)
    calls_.done({disk_done::kind::persisted, batches.back().id, {}, {}});
  for (auto& one : batches)
    map_.written(one);
  if (!std::exchange(space_low_, store_->space_low()) && space_low_)
    calls_.space_low();
  return written;
}

disk::result<void> disk_writer::write(const snapshot& work) {
  auto written = work.incoming ? store(work)
                               : store_->save_snapshot(
                                   work.meta,
                                   [&](disk::snapshot_writer& out) {
                                     return out.append(*work.bytes);
                                   },
                                   keep_tail_);
  if (!written && written.error().code == disk::errc::io)
    return written;
  if (written && work.incoming)
    map_.stored({work.meta, work.bytes});
  else if (written)
    map_.saved({work.meta, work.bytes});
  if (written)
    calls_.done({work.incoming ? disk_done::kind::snapshot_stored
                               : disk_done::kind::snapshot_saved,
                 work.meta.index.value,
                 {},
                 {}});
  else if (work.incoming) // no space, or stale and from a former leader
    calls_.snapshot_refused(work.meta.index, written.error());
  else // no space, or obsolete: the log continues without it
    calls_.snapshot_failed(written.error());
  return {};
}

void disk_writer::request_map_check(bool reads) {
  {
    std::lock_guard guard{mutex_};
    map_check_ = reads || map_check_.value_or(false);
  }
  work_.notify_one();
}

disk::damage_report disk_writer::map_damage() {
  std::lock_guard guard{mutex_};
  return map_damage_;
}

disk::result<void> disk_writer::repair_map(bool reads) {
  auto damage = map_damage();
  if (!damage.remains) {
    auto intact = disk::with_one_retry([&] { return store_->check(reads); });
    if (intact || intact.error().for_descriptors)
      return {};
    damage = {damage.found + 1, intact.error().cause()};
  }
  auto now = boot_now();
  if (now < next_repair_)
    return {};
  auto& bytes = map_.newest().bytes;
  writes_.began(now);
  auto written =
      store_->write_anew(bytes ? std::string_view{*bytes} : "", map_.entries());
  writes_.ended();
  if (!written
      && (store_->failure() || written.error().code == disk::errc::not_found))
    return written;
  if (!written) // each attempt may briefly fill the disk
    next_repair_ = now + std::chrono::seconds{10};
  damage.remains = !written;
  std::lock_guard guard{mutex_};
  map_damage_ = std::move(damage);
  return {};
}

disk::result<void> disk_writer::store(const snapshot& work) {
  std::string_view bytes = *work.bytes;
  auto next =
      store_->begin_incoming(work.meta, {bytes.size(), disk::crc32c(0, bytes)});
  if (next && *next < bytes.size())
    next = store_->append_incoming(*next, bytes.substr(*next));
  if (!next)
    return next.error();
  return store_->finish_incoming();
}

// The states saved for an announced restart. Many share one sync.
disk::result<void> disk_writer::run_state_jobs(std::deque<state_job>& jobs) {
  std::vector<disk_done> results;
  for (auto& one : jobs) {
    if (one.type == state_job::task::read) {
      calls_.done(read(one));
    } else if (one.type == state_job::task::drop) {
      if (auto removed = states_.remove(one.region, one.key.partition);
          !removed)
        return removed;
    } else if (one.type == state_job::task::drop_others) {
      if (auto removed = states_.remove_except(one.regions); !removed)
        return removed;
    } else {
      auto saved = save(one);
      if (!saved)
        return saved.error();
      results.push_back(std::move(*saved));
    }
  }
  if (auto synced = states_.sync(); !synced)
    return synced;
  for (auto& one : results)
    calls_.done(std::move(one));
  return {};
}

// The first byte distinguishes a stateless partition from an empty state.
disk::result<disk_done> disk_writer::save(const state_job& work) {
  if (entries_.reaches(work.key, work.epoch))
    return disk_done{disk_done::kind::state_kept, 0, work.key, work.epoch};
  std::string bytes(1, work.content.present ? '\1' : '\0');
  if (work.content.present)
    bytes += *work.content.bytes;
  auto saved = states_.save(work.region, work.key.partition, work.epoch, bytes);
  if (!saved && saved.error().code != disk::errc::no_space)
    return saved.error();
  return disk_done{saved ? disk_done::kind::state_kept
                         : disk_done::kind::state_refused,
                   0, work.key, work.epoch};
}

disk_done disk_writer::read(const state_job& work) {
  disk_done out{disk_done::kind::state_read, 0, work.key, work.epoch};
  auto found = disk::with_one_retry([&] {
    return states_.find(work.region, work.key.partition, work.epoch);
  });
  if (!found) {
    out.found.problem = found.error().what;
    calls_.state_unreadable(work.region, work.key.partition, found.error());
  } else if (*found && !(*found)->bytes.empty()) {
    auto& bytes = (*found)->bytes;
    partition_state state;
    state.present = bytes[0] != '\0';
    if (state.present)
      state.bytes = std::make_shared<const std::string>(bytes.substr(1));
    out.found.state = std::move(state);
  }
  return out;
}

} // namespace troupe
