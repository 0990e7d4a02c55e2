#include <troupe/runtime/store/log_applier.hpp>

#include <algorithm>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/store/partition_image.hpp>
#include <troupe/runtime/store/state_writer.hpp>

namespace troupe::storage {

namespace {

// A round coalesces the writes since the last one. These two bound the entries
// that a new owner replays.
constexpr std::chrono::seconds round_interval{5};
constexpr std::uint64_t files_per_round = 2;
// A round that nobody waits for is spread over many ticks, to spare the calls.
constexpr std::chrono::milliseconds time_per_tick{5};

constexpr std::chrono::milliseconds repair_interval{250};
constexpr std::chrono::seconds salvage_interval{2};
constexpr std::chrono::seconds reopen_interval{5};
// A store that fails again at once stays failed until its node has drained.
constexpr std::chrono::seconds relapse_interval{20};
constexpr std::chrono::seconds step_timeout{5};
constexpr std::uint64_t files_per_checkpoint = 4;
constexpr std::chrono::minutes retention{1};

} // namespace

log_applier::log_applier(disk::event_log& log,
                         std::shared_ptr<record_store> records,
                         dependencies deps)
    : log_(log), records_(std::move(records)), deps_(std::move(deps)) {
  for (auto key : records_->partitions())
    log_.set_checkpointed(key, true);
  if (!records_->store().predecessors().empty()) // it was counted before
    damage_ = {0, "the entity store was damaged before the last restart", true};
}

log_applier::~log_applier() {
  records_->store().close();
}

void log_applier::tick(bool is_disk_full) {
  std::lock_guard writing{writing_};
  std::string error;
  try {
    work(is_disk_full);
  } catch (const storage_error& failed) {
    error = failed.what();
    last_round_.is_complete = false;
    if (!is_disk_full || records_->store().statistics().has_stopped)
      reopen();
  }
  records_->stalls_at = error.empty() ? boot_time::max() : boot_time::min();
  std::lock_guard guard{mutex_};
  error_ = std::move(error);
}

void log_applier::work(bool is_disk_full) {
  auto& store = records_->store();
  repair();
  store.maintain(is_disk_full);
  bool is_urgent = is_disk_full || log_.is_damaged() || log_.is_purging();
  auto elapsed = deps_.now() - last_round_.time;
  auto backlog = log_.bytes_written() - last_round_.bytes_written;
  bool is_awaited =
      !error().empty() || deps_.regions() != regions_
      || ((is_urgent || !last_round_.is_complete) && elapsed >= repair_interval)
      || backlog >= files_per_round * log_.file_bytes()
      || (records_->apply_requested && (backlog > 0 || !left_.empty()));
  if (is_awaited || (left_.empty() && backlog > 0 && elapsed >= round_interval))
    begin_round();
  else if (left_.empty())
    return;
  bool is_late = deps_.now() - last_round_.time >= round_interval;
  if (!continue_round(is_awaited || is_late ? boot_time::max() : deps_.now() + time_per_tick))
    return;
  if (!error().empty())
    store.flush(); // writes to its memory alone prove no recovery
  // A replica that returns within this tail needs no copy of the whole store.
  auto tail = std::clamp<std::uint64_t>(
      store.statistics().disk_bytes / 4 / log_.file_bytes(), 2, 16);
  auto newest = log_.newest_file();
  if (is_urgent)
    checkpoint(log_.is_damaged() || newest == 0 ? newest : newest - 1, true);
  else if (newest >= checkpointed_file_ + tail + files_per_checkpoint)
    checkpoint(newest - tail, false);
}

void log_applier::begin_step() {
  records_->stalls_at =
      error().empty() ? deps_.now() + step_timeout : boot_time::min();
}

void log_applier::write(partition_key key, std::string_view state) {
  write_state(*records_, key, state, [this] { begin_step(); });
}

void log_applier::erase(partition_key key) {
  records_->erase(key, [this] { begin_step(); });
}

// -- repair -------------------------------------------------------------------

// The next round replays the log, as after a crash.
void log_applier::reopen() try {
  if (deps_.now() < next_reopen_ || !records_->store().damage().empty())
    return;
  next_reopen_ = deps_.now() + reopen_interval;
  records_->reopen();
  next_reopen_ = deps_.now() + relapse_interval;
} catch (const storage_error&) {
  return; // the cause persists, and the first error names it
}

void log_applier::repair() {
  if (auto reason = records_->store().damage(); !reason.empty()) {
    if (std::lock_guard guard{mutex_}; damage_.found == 0)
      damage_.remains = false; // this is not the damage of an earlier run
    found_damage(reason);
    records_->reset();
    next_salvage_ = {};
  }
  if (deps_.now() >= next_salvage_)
    salvage();
}

// One bad block must not cost the other partitions: there may be no replica.
// A pass copies whatever is still missing, so it also continues a salvage that
// a crash or a passing error has interrupted. [INV-STORE-6]
void log_applier::salvage() {
  auto began = deps_.now();
  auto sources = records_->store().predecessors();
  if (sources.empty()) {
    next_salvage_ = boot_time::max();
    return;
  }
  last_round_.is_complete = false;
  for (auto key : log_.partitions())
    for (auto& from : sources)
      if ((records_->applied(key).index == 0 || has_lost(key))
          && log_.has_checkpoint(key))
        salvage(key, *from);
  next_salvage_ = deps_.now() + salvage_interval + 10 * (deps_.now() - began);
  records_->store().flush();
}

void log_applier::salvage(partition_key key, const ordered_view& from) try {
  if (record_store::applied_in(from, key) <= records_->applied(key))
    return;
  auto state = stored_snapshot(from, key, true);
  erase(key);
  write(key, state);
  log_.set_checkpointed(key, true);
} catch (const storage_error&) {
  set_lost(key, true); // until another pass or another node supplies it
}

void log_applier::finish_repair() {
  records_->store().flush(); // [INV-STORE-6]
  records_->store().discard_predecessors();
  std::lock_guard guard{mutex_};
  damage_.remains = false;
}

void log_applier::found_damage(const std::string& reason) {
  std::lock_guard guard{mutex_};
  if (!damage_.remains)
    damage_ = {damage_.found + 1, reason, true};
}

// -- applying -----------------------------------------------------------------

void log_applier::begin_round() {
  regions_ = deps_.regions();
  records_->apply_requested = false;
  last_round_ = {deps_.now(), log_.bytes_written(), true};
  left_ = lost();
  std::ranges::copy(records_->partitions(), std::inserter(left_, left_.end()));
  for (auto key : log_.partitions())
    if (regions_.contains(key.region))
      left_.insert(key);
}

bool log_applier::continue_round(boot_time deadline) {
  while (!left_.empty()) {
    if (deps_.now() >= deadline)
      return false;
    begin_step();
    apply(*left_.begin());
    left_.erase(left_.begin());
  }
  if (last_round_.is_complete && !regions_.empty() && damage().remains)
    finish_repair();
  return true;
}

void log_applier::catch_up(partition_key key) {
  if (!deps_.regions().contains(key.region)
      && records_->applied(key).index == 0)
    return;
  std::lock_guard writing{writing_};
  repair();
  apply(key);
}

void log_applier::apply(partition_key key) {
  auto summary = log_.summary_of(key);
  auto applied = records_->applied(key);
  if (continues(summary, applied) && applied.index >= last_to_apply(summary))
    return set_lost(key, false);
  if (auto known = foreign_.find(key);
      known != foreign_.end() && known->second == summary.last())
    return;
  auto files = log_.pin_files();
  auto stored = log_.locate(key);
  try {
    if (continues(stored.summary, applied) || align(key, stored)) {
      set_lost(key, false);
      log_.set_checkpointed(key, stored.summary.last().index > 0);
      apply_entries(key, stored);
    } else {
      last_round_.is_complete = false;
    }
  } catch (const entities::malformed_data&) {
    foreign_[key] = summary.last(); // the partition's start reports the cause
    log_.set_checkpointed(key, false);
  }
}

// Brings the store to the start of the log's entries, if possible.
bool log_applier::align(partition_key key,
                        const replication::partition_log& stored) {
  auto first = stored.summary.snapshot_index();
  auto state = log_.state_of(key, stored, first);
  if (!state)
    return false; // the log repairs itself
  auto action = next_store_action(stored.summary, records_->applied(key),
                                  replication::checkpoint_base(*state));
  if (action == replication::store_action::repair) {
    found_damage("the entity store lacks data that it had written: files "
                 "were deleted, truncated or replaced");
    set_lost(key, true);
    log_.set_checkpointed(key, false);
    return false;
  }
  if (action == replication::store_action::rebuild)
    erase(key);
  if (first > 0)
    write(key, *state);
  return true;
}

void log_applier::apply_entries(partition_key key,
                                const replication::partition_log& stored) {
  constexpr std::uint64_t batch_bytes = 2u << 20;
  auto last = last_to_apply(stored.summary);
  for (auto from = records_->applied(key); from.index < last;
       from = records_->applied(key)) {
    auto tail = tail_of(stored, from);
    auto last_index = from.index;
    for (std::uint64_t bytes = 0; last_index < last && bytes < batch_bytes;
         ++last_index)
      bytes += tail.entries[last_index - from.index].bytes;
    auto entries = log_.state_of(key, std::move(tail), last_index);
    if (!entries) {
      last_round_.is_complete = false;
      return;
    }
    write(key, *entries);
  }
}

// -- checkpoints --------------------------------------------------------------

void log_applier::checkpoint_all() {
  std::lock_guard writing{writing_};
  repair();
  begin_round();
  continue_round(boot_time::max());
  checkpoint(log_.newest_file(), true);
}

void log_applier::checkpoint(std::uint64_t file, bool is_urgent) {
  std::unique_lock guard{mutex_};
  std::erase_if(retained_until_, [&](auto& one) {
    return is_urgent || one.second < deps_.now();
  });
  auto retained = retained_until_;
  guard.unlock();
  std::map<partition_key, entry_id> due;
  for (auto key : records_->partitions())
    if (!retained.contains(key))
      if (auto next =
              next_checkpoint(log_.locate(key), records_->applied(key), file))
        due[key] = *next;
  begin_step();
  if (!due.empty())
    records_->store().flush(); // [INV-STORE-2]
  for (auto [key, last] : due)
    log_.replace(
        {key, last, std::make_shared<const std::string>(checkpoint_at(last))});
  checkpointed_file_ = file;
}

void log_applier::retain(partition_key key) {
  std::lock_guard guard{mutex_};
  retained_until_[key] = deps_.now() + retention;
}

// -- status -------------------------------------------------------------------

void log_applier::set_lost(partition_key key, bool is_lost) {
  std::lock_guard guard{mutex_};
  if (is_lost)
    lost_.insert(key);
  else
    lost_.erase(key);
}

std::set<partition_key> log_applier::lost() const {
  std::lock_guard guard{mutex_};
  return lost_;
}

bool log_applier::has_lost(partition_key key) const {
  std::lock_guard guard{mutex_};
  return lost_.contains(key);
}

bool log_applier::has_lost_any() const {
  std::lock_guard guard{mutex_};
  return !lost_.empty();
}

disk::damage_report log_applier::damage() const {
  std::lock_guard guard{mutex_};
  return damage_;
}

std::string log_applier::error() const {
  std::lock_guard guard{mutex_};
  return error_;
}

} // namespace troupe::storage
