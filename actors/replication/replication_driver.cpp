#include <troupe/actors/replication/replication_driver.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/node/frame_order.hpp>

namespace troupe::replication {

constexpr int lone_writes_min = 8;

replication_driver::replication_driver(dependencies deps)
    : deps_(std::move(deps)),
      repairs_({deps_.log, deps_.store, deps_.now,
                [this](node_id to, frame_kind kind, std::string_view bytes) {
                  if (!is_stopped_)
                    send(to, kind, bytes);
                },
                [this](partition_key key) { request_snapshot(key); },
                [this](partition_key key, node_id by) {
                  post([=, this, is_intact = deps_.store.seems_intact(key)] {
                    core_.repair_refused(key, by, is_intact);
                  });
                },
                [this](partition_key key, entry_id last) {
                  post([=, this] { core_.learn_commit(key, last); });
                }},
               deps_.config.started.value << 40),
      core_(deps_.config, deps_.log,
            [this](std::string_view records) {
              catches_up_until_ = core_.catches_up_until();
              standbys_.feed(records);
            }),
      standbys_(deps_.store, deps_.config.uncommitted_bytes_max) {
}

void replication_driver::stop() {
  std::lock_guard guard{mutex_};
  is_stopped_ = true;
  {
    std::lock_guard inbox_guard{inbox_.mutex};
    inbox_.tasks.clear();
    inbox_.entries = {};
  }
  core_ = replicator{deps_.config, deps_.log}; // frees the queued records
  barriers_.clear();
  paced_.clear();
  owners_.clear();
  held_commits_.clear();
  standbys_.clear();
}

// -- the lock and the inbox ---------------------------------------------------

auto replication_driver::acquire() -> lock {
  lock guard{mutex_};
  apply_inbox();
  return guard;
}

// Succeeds only if the lock is free and the work under it will be short.
auto replication_driver::try_acquire(std::size_t input_bytes) -> lock {
  if (input_bytes > 64u << 10 || inbox_.has_tasks)
    return {};
  lock guard{mutex_, std::try_to_lock};
  if (guard && (is_stopped_ || core_.has_snapshots()))
    guard.unlock();
  return guard;
}

void replication_driver::post(task input) {
  if (is_stopped_)
    return;
  {
    std::lock_guard guard{inbox_.mutex};
    if (!inbox_.entries.empty())
      inbox_.tasks.emplace_back(
          [this, entries = std::exchange(inbox_.entries, {})]() mutable {
            apply_entries(entries);
          });
    inbox_.tasks.push_back(std::move(input));
    inbox_.has_tasks = true;
  }
  wake_disk_thread();
}

template <class F>
void replication_driver::apply_or_post(F input) {
  auto guard = try_acquire(0);
  if (!guard)
    return post(std::move(input));
  apply_inbox();
  input();
  perform_on_disk_thread(std::move(guard));
}

void replication_driver::apply_inbox() {
  std::vector<task> tasks;
  {
    std::lock_guard guard{inbox_.mutex};
    tasks.swap(inbox_.tasks);
    std::swap(spare_entries_, inbox_.entries);
    inbox_.has_tasks = false;
  }
  for (auto& input : tasks)
    input();
  apply_entries(spare_entries_);
}

// -- input from partitions ----------------------------------------------------

void replication_driver::append(caf::actor_control_block* actor,
                                log_client* client, const log_record& entry) {
  if (std::lock_guard guard{inbox_.mutex};
      !is_stopped_ && (is_disk_busy_ || awaits_pass())
      && inbox_.entries.add(actor, client, entry))
    return;
  auto guard = acquire();
  apply_batch({actor, client}, {entry.key,
                                entry.epoch,
                                {entry.previous_epoch, entry.index - 1},
                                {&entry.body, 1}});
  perform(std::move(guard));
}

// The entries of one thread's consecutive messages share a write. If a handler
// takes long, the log's thread starts that write.
bool replication_driver::awaits_pass() {
  auto write = [](void* driver) {
    static_cast<replication_driver*>(driver)->perform_if_idle();
  };
  if (!after_messages::are_handled()
      || (inbox_.entries.empty()
          && !deps_.log.call_soon([this] { perform_if_idle(); })))
    return false;
  after_messages::call_once(write, this);
  return true;
}

void replication_driver::apply_entries(entry_buffer& entries) {
  entries.drain(
      [&](partition_key key) {
        owners_.warm(key);
        core_.prefetch(key);
      },
      [&](auto owner, auto& batch) { apply_batch(std::move(owner), batch); });
}

void replication_driver::apply_batch(log_client_ptr owner,
                                     const entry_batch& batch) {
  if (is_stopped_)
    return;
  has_appended_ = true;
  syncs_.add_entries_of(deps_.config.self);
  auto result = core_.append(batch);
  if (result == replicator::append_result::accepted)
    owners_[batch.key] = std::move(owner);
  else if (result == replicator::append_result::stale_start)
    caf::anon_send(
        caf::actor_cast<caf::actor>(std::move(owner.actor)),
        caf::exit_msg{
            {},
            make_error(errc::conflict,
                       "this node's log has newer events than the "
                       "state that the partition was to begin with")});
}

void replication_driver::add_snapshot(partition_key key, entry_id last,
                                      replicator::snapshot_bytes bytes) {
  post([=, this, bytes = std::move(bytes)] {
    core_.add_snapshot(key, last, bytes);
  });
}

void replication_driver::add_initial_snapshot(
    partition_key key, entry_id last, replicator::snapshot_bytes bytes) {
  auto guard = acquire();
  core_.add_initial_snapshot(key, last, std::move(bytes));
  perform(std::move(guard));
}

bool replication_driver::has_full_replica(partition_key key) {
  if (!has_full_replicas_.load(std::memory_order_relaxed))
    return false;
  std::lock_guard guard{mutex_};
  return core_.replicas().out_of_space().contains(key);
}

// -- input from the coordinator -----------------------------------------------

void replication_driver::assign(partition_key key, const assignment& assigned,
                                replica_counts counts) {
  apply_or_post([=, this] {
    core_.assign(deps_.now(), key, assigned, counts);
    if (assigned.stage != stage::unassigned
        && assigned.owner != deps_.config.self)
      owners_.erase(key);
  });
}

void replication_driver::open(std::vector<partition_key> spare) {
  post([this, spare = std::move(spare)] { core_.open(deps_.now(), spare); });
}

void replication_driver::drop(std::vector<partition_key> keys) {
  post([this, keys = std::move(keys)] {
    for (auto key : keys) {
      core_.drop(key);
      owners_.erase(key);
    }
  });
}

void replication_driver::offer(node_id owner,
                               std::vector<partition_key> spare) {
  send(owner, frame_kind::kept, encode({.spare = std::move(spare)}));
}

std::vector<finding>
replication_driver::tick(boot_time timeout, node_capacity capacity,
                         const std::function<bool(node_id)>& is_gone) {
  repairs_.tick();
  auto guard = try_acquire(0);
  if (!guard && ++skipped_ticks_ < 5)
    return {};
  if (!guard)
    guard = acquire();
  skipped_ticks_ = 0;
  if (std::exchange(has_appended_, false))
    pacer_.recorded_events(deps_.now());
  while (!paced_.empty() && paced_.begin()->first <= deps_.now())
    paced_.extract(paced_.begin()).mapped()();
  auto findings =
      core_.tick(deps_.now(), timeout, std::move(capacity), is_gone);
  is_congested_ = core_.is_congested();
  has_full_replicas_ = !core_.replicas().out_of_space().empty();
  slow_disks_ = core_.replicas().slow_disks();
  bool accepts_deferred = core_.can_accept_deferred();
  perform_on_disk_thread(std::move(guard));
  if (accepts_deferred)
    post([this] { core_.accept_deferred(deps_.now()); });
  return findings;
}

std::set<node_id> replication_driver::damaged_nodes() {
  auto nodes = repairs_.damaged_peers();
  if (deps_.log.is_damaged())
    nodes.insert(deps_.config.self);
  return nodes;
}

void replication_driver::set_standby(partition_key key,
                                     log_client_ptr standby) {
  apply_or_post([this, key, standby = std::move(standby)] {
    if (!standby)
      return standbys_.remove(key);
    standbys_.add(key, standby);
    add_barrier([standby] { standby->load_replica(); });
  });
}

void replication_driver::add_barrier(task next) {
  core_.add_barrier();
  barriers_.push_back(std::move(next));
}

void replication_driver::after_sync(std::function<void()> task) {
  auto guard = acquire();
  if (!is_stopped_)
    add_barrier(std::move(task));
  perform(std::move(guard));
}

bool replication_driver::has_uncommitted() {
  std::lock_guard guard{mutex_};
  std::lock_guard waiting{inbox_.mutex};
  return inbox_.has_tasks || !inbox_.entries.empty() || is_disk_busy_
         || core_.queued_writes() > 0
         || core_.replicas().unacknowledged_bytes() > 0;
}

// -- backups ------------------------------------------------------------------

void replication_driver::hold_commits() {
  std::lock_guard guard{mutex_};
  ++holds_;
}

void replication_driver::release_commits() {
  auto guard = acquire();
  --holds_;
  perform(std::move(guard));
}

void replication_driver::install(chunked_snapshot piece) {
  post([this, piece = std::move(piece)] { core_.install(piece); });
}

// -- input from the links -----------------------------------------------------

void replication_driver::receive(node_id from, frame_kind kind,
                                 std::string_view bytes, job_batch* arrivals) {
  if (kind == frame_kind::plea || kind == frame_kind::gift)
    return repairs_.receive(from, kind, bytes);
  if (auto guard = try_acquire(bytes.size())) {
    apply_frame(from, kind, bytes);
    return perform(std::move(guard), arrivals);
  }
  post([=, this, copy = std::string{bytes}] { apply_frame(from, kind, copy); });
}

void replication_driver::apply_frame(node_id from, frame_kind kind,
                                     std::string_view bytes) {
  if (kind == frame_kind::rows) {
    syncs_.add_entries_of(from);
    if (auto sequence = take_append_header(bytes))
      core_.receive(deps_.now(), from, *sequence, bytes);
  } else if (auto report = decode_report(bytes)) {
    if (report->damaged)
      repairs_.mark_damaged(from);
    core_.receive(deps_.now(), from, std::move(*report));
  }
}

void replication_driver::connected(node_id peer) {
  repairs_.connected(peer);
  apply_or_post([this, peer] { core_.connected(peer); });
}

void replication_driver::session_ended(node_id peer) {
  repairs_.session_ended(peer);
  apply_or_post([this, peer] { core_.session_ended(deps_.now(), peer); });
}

// -- output -------------------------------------------------------------------

void replication_driver::perform(lock guard, job_batch* arrivals) {
  if (is_stopped_)
    return;
  auto now = deps_.now();
  bool is_paced = core_.has_write() && !is_disk_busy_ && deps_.log.has_timer();
  auto delay = is_paced ? syncs_.due(now) - now : boot_time{};
  bool writes = core_.has_write() && delay <= boot_time{};
  bool is_free = writes ? !is_disk_busy_.exchange(true) : !is_disk_busy_;
  auto out = core_.take_output(now, is_free, writes);
  if (out.write)
    syncs_.write_began();
  if (!out.requests.empty()) {
    std::lock_guard outbox_guard{outbox_.mutex};
    std::ranges::move(out.requests, std::back_inserter(outbox_.queue));
  }
  auto commits = std::exchange(held_commits_, {});
  commits.reserve(out.commits.size());
  each_warmed(
      out.commits,
      [&](auto& one) {
        if (auto* owner = owners_.find(one.first)) {
          prefetch(owner->actor.get());
          prefetch(owner->client, 32);
        }
      },
      [&](auto& one) {
        if (auto* owner = owners_.find(one.first))
          commits.emplace_back(*owner, one.second);
      });
  if (holds_ > 0)
    commits.swap(held_commits_);
  guard.unlock();

  if (!out.requests.empty())
    send_requests();
  if (out.write)
    write(std::move(*out.write), arrivals ? arrivals : job_batch::current());
  if (delay > boot_time{})
    deps_.log.call_within(delay, [this] { perform_if_idle(); });
  for (auto& one : out.reads)
    read(std::move(one));
  if (!commits.empty()) {
    job_batch callers{*commits.front().first.actor->home_system, 0};
    each_warmed(
        commits, [](auto& one) { one.first->prefetch_for_commit(); },
        [&](auto& one) {
          one.first->committed(one.second, arrivals ? arrivals : &callers);
        });
  }
  for (auto& one : out.acknowledgements)
    send(one.to, frame_kind::kept, encode(one.report));
}

// A busy disk calls `perform` when it becomes free.
void replication_driver::perform_if_idle() {
  if (!is_disk_busy_)
    perform(acquire());
}

// While entries come one at a time, the link's thread has nothing to do during
// the sync, and waking the log's thread would only delay it.
void replication_driver::write(std::vector<std::string> parts,
                               job_batch* batch) {
  job_batch::short_wait task =
      [this, parts = std::move(parts)](bool may_block) mutable {
        if (!is_stopped_)
          std::invoke(may_block ? &entry_log::append_here : &entry_log::append,
                      deps_.log, std::move(parts), [this] { on_disk_free(); });
      };
  if (!batch || lone_writes_ < lone_writes_min || !deps_.log.writes_quickly()
      || !batch->offer_wait(task))
    task(false);
}

void replication_driver::perform_on_disk_thread(lock guard) {
  if (is_stopped_ || !core_.has_output())
    return;
  guard.unlock();
  wake_disk_thread();
}

void replication_driver::wake_disk_thread() {
  if (!is_disk_busy_.exchange(true))
    deps_.log.append({}, [this] { on_disk_free(); });
}

void replication_driver::on_disk_free() {
  constexpr std::size_t many_records = 8;
  lock guard{mutex_};
  if (is_stopped_)
    return;
  auto done = core_.is_writing() ? core_.write_done(deps_.now()) : log_write{};
  std::vector<task> due;
  for (; due.size() < done.barriers; barriers_.pop_front())
    due.push_back(std::move(barriers_.front()));
  if (done.records > 0) {
    mean_records_ = (3 * mean_records_ + done.records) / 4;
    bool is_lone = done.records == 1 && !core_.has_write();
    lone_writes_ = is_lone ? std::min(lone_writes_ + 1, lone_writes_min) : 0;
  }
  auto expected = mean_records_;
  bool gathers =
      done.records > 0 && expected >= many_records && core_.queued_writes() < 2;
  is_disk_busy_ = gathers; // first, so that `post` cannot miss this thread
  apply_inbox();
  syncs_.disk_is_free(core_.has_write());
  perform(std::move(guard));
  for (auto key : done.abandoned_snapshots)
    deps_.store.discard_partial_snapshot(key);
  for (auto& next : due)
    next();
  if (gathers)
    deps_.log.gather(expected, [this] { on_disk_free(); });
}

// One thread sends at a time, because an acknowledgement also covers all
// requests with lower numbers.
void replication_driver::send_requests() {
  lock guard{outbox_.mutex};
  if (std::exchange(outbox_.is_sending, true))
    return;
  for (; !outbox_.queue.empty(); guard.lock()) {
    auto next = std::move(outbox_.queue.front());
    outbox_.queue.pop_front();
    guard.unlock();
    auto header = append_header(next.sequence);
    send(next.to, frame_kind::rows, {header.data(), header.size()},
         next.records);
  }
  outbox_.is_sending = false;
}

void replication_driver::send(node_id to, frame_kind kind,
                              std::string_view head, std::string_view rest) {
  std::string_view parts[] = {head, rest};
  auto sent = deps_.links.send(to, {link::frame_class::reserved,
                                    static_cast<std::uint8_t>(kind),
                                    order_of(kind), parts});
  // The acknowledgement of the next request would count for this one.
  TROUPE_ASSERT(sent != link::send_result::too_large,
                "entries for node {} do not fit into a frame", to.value);
}

void replication_driver::read(gap missing) {
  deps_.log.in_background([this, missing = std::move(missing)]() mutable {
    auto began = deps_.now();
    auto data = deps_.log.read_missing(missing);
    auto pause = missing.rest && !missing.blocks_commits
                     ? pacer_.pause_after(began, deps_.now())
                     : boot_time{};
    if (!data)
      request_snapshot(missing.key);
    auto finish = [this, missing, data = std::move(data)]() mutable {
      core_.read_done(missing, std::move(data));
    };
    auto guard = acquire();
    if (pause > boot_time{} && !is_stopped_)
      paced_.emplace(deps_.now() + pause, std::move(finish));
    else
      finish();
    perform(std::move(guard));
  });
}

void replication_driver::request_snapshot(partition_key key) {
  auto guard = acquire();
  auto* found = owners_.find(key);
  auto owner = found && core_.owns(key) ? *found : log_client_ptr{};
  perform(std::move(guard));
  if (owner)
    owner->request_snapshot();
}

} // namespace troupe::replication
