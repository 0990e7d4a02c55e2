#include <troupe/runtime/store/log_applier.hpp>

#include <algorithm>
#include <thread>

#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/runtime/store/image_stream.hpp>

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
// Entries stay for so long after a piece of their partition's copy.
constexpr boot_time long_retention = std::chrono::minutes{1};
constexpr boot_time short_retention = std::chrono::seconds{3};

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
  continue_loads();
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
  if (!continue_round(is_awaited || is_late ? boot_time::max()
                                            : deps_.now() + time_per_tick))
    return;
  if (!error().empty())
    store.flush(); // writes to its memory alone prove no recovery
  auto newest = log_.newest_file();
  auto tail = tail_files(newest);
  if (is_urgent)
    checkpoint(log_.is_damaged() || newest == 0 ? newest : newest - 1,
               is_disk_full ? boot_time{} : short_retention);
  else if (newest >= checkpointed_file_ + tail + files_per_checkpoint)
    checkpoint(newest - tail, long_retention);
}

void log_applier::begin_step() {
  records_->stalls_at =
      error().empty() ? deps_.now() + step_timeout : boot_time::min();
}

// -- repair -------------------------------------------------------------------

// The next round replays the log, as after a crash.
void log_applier::reopen() try {
  if (deps_.now() < next_reopen_ || !records_->store().damage().empty())
    return;
  next_reopen_ = deps_.now() + reopen_interval;
  loads_.clear(); // [INV-STORE-8]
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
    loads_.clear();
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
        salvage(key, from);
  next_salvage_ = deps_.now() + salvage_interval + 10 * (deps_.now() - began);
  records_->store().flush();
}

void log_applier::salvage(partition_key key,
                          const std::shared_ptr<const ordered_view>& from) try {
  if (record_store::applied_in(*from, key) <= records_->applied(key))
    return;
  auto stream = image_stream{key}.add_records(from);
  each_piece(stream,
             [this](auto&) { begin_step(); }); // finds damage before any write
  loads_.erase(key);
  for (partition_loader loader{*records_, key, stream, piece_bytes()};
       !loader.step([this] { begin_step(); });)
    continue;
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
  auto loadable = regions_;
  for (auto& [key, last] : foreign_)
    if (log_.last(key) == last)
      loadable.erase(key.region);
  log_.set_stored_regions(std::move(loadable));
  records_->apply_requested = false;
  last_round_ = {deps_.now(), log_.bytes_written(), true};
  left_ = lost();
  gathered_partitions_ = 0;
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
    if (gathered_partitions_ == 0)
      gather_entries();
    if (!loads_.contains(*left_.begin()))
      apply(*left_.begin());
    left_.erase(left_.begin());
    if (--gathered_partitions_ == 0)
      gathered_ = {};
  }
  if (last_round_.is_complete && loads_.empty() && !regions_.empty()
      && damage().remains)
    finish_repair();
  return true;
}

// Large entries gain nothing, and are read when they are applied.
void log_applier::gather_entries() {
  constexpr std::size_t entry_bytes_max = 2048, entry_overhead = 40;
  constexpr std::size_t partitions_max = 1024;
  std::vector<replication::record_location> wanted;
  auto room = static_cast<std::int64_t>(log_.file_bytes() / 4);
  for (auto key : left_) {
    if (room <= 0 || gathered_partitions_ == partitions_max)
      break;
    ++gathered_partitions_;
    auto stored = log_.locate(key);
    auto applied = records_->applied(key);
    if (!continues(stored.summary, applied))
      continue;
    for (auto& one : tail_of(stored, applied).entries)
      if (one.bytes > 0 && one.bytes <= entry_bytes_max && room > 0) {
        wanted.push_back(one);
        room -= static_cast<std::int64_t>(one.bytes + entry_overhead);
      }
  }
  gathered_ = log_.gather(std::move(wanted));
}

bool log_applier::has_entities(partition_key key) const {
  return records_->applied(key).index > 0
         || deps_.regions().contains(key.region);
}

void log_applier::catch_up(partition_key key) {
  if (!has_entities(key))
    return;
  for (;; std::this_thread::sleep_for(
           std::chrono::milliseconds{1})) { // lets `tick` in
    std::lock_guard writing{writing_};
    repair();
    apply(key);
    if (!loads_.contains(key))
      return;
  }
}

void log_applier::apply(partition_key key) {
  auto summary = log_.summary_of(key);
  auto applied = records_->applied(key);
  if (continues(summary, applied) && applied.index >= last_to_apply(summary))
    return set_lost(key, false);
  if (auto known = foreign_.find(key); known != foreign_.end()
                                       && !loads_.contains(key)
                                       && known->second == summary.last())
    return;
  auto files = log_.pin_files();
  auto stored = log_.locate(key);
  try {
    if (continues(stored.summary, applied) || align(key, stored)) {
      set_lost(key, false);
      log_.set_checkpointed(key, stored.summary.last().index > 0);
      apply_entries(key, stored);
    } else if (!loads_.contains(key)) {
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
  auto base = log_.checkpoint_base(key, stored);
  if (base && *base == 0)
    return load(key, stored);
  loads_.erase(key);
  auto state = base
                   ? log_.state_of(key, stored, stored.summary.snapshot_index())
                   : base.error();
  if (!state)
    return false; // the log repairs itself
  auto action =
      next_store_action(stored.summary, records_->applied(key), *base);
  if (action == replication::store_action::repair) {
    found_damage("the entity store lacks data that it had written: files "
                 "were deleted, truncated or replaced");
    set_lost(key, true);
    log_.set_checkpointed(key, false);
    return false;
  }
  write_entries(*records_, key, *state, true);
  return true;
}

// Rebuilds the partition from the log's snapshot. A large one takes many calls.
bool log_applier::load(partition_key key,
                       const replication::partition_log& stored) {
  auto& chunks = stored.snapshot.chunks;
  auto first_chunk =
      chunks.empty() ? replication::record_location{} : chunks.front();
  auto work = loads_.extract(key); // an error ends it
  bool is_long = work && work.mapped().first_chunk == first_chunk;
  if (!is_long) {
    replication::state_stream source;
    if (auto index = stored.summary.snapshot_index(); index > 0)
      source = image_stream{key}.add_log(log_, stored, index);
    work = loads_.extract(
        loads_
            .emplace(key, unfinished_load{first_chunk,
                                          {*records_, key, std::move(source),
                                           piece_bytes()}})
            .first);
  }
  try {
    if (!work.mapped().loader.step([this] { begin_step(); })) {
      loads_.insert(std::move(work));
      return false;
    }
  } catch (const storage_error&) {
    if (chunks.empty() || log_.seems_intact(key))
      throw;
    return false; // the log repairs itself
  }
  if (is_long) { // the next round frees the snapshot's files
    checkpointed_file_ = 0;
    last_round_.is_complete = false;
  }
  return true;
}

// Loads take a third of the time while the node logs other data.
void log_applier::continue_loads() {
  auto written = log_.bytes_written();
  bool is_busy = std::exchange(written_before_tick_, written) != written;
  auto deadline = deps_.now() + std::chrono::milliseconds{is_busy ? 50 : 500};
  for (bool has_time = true; has_time && !loads_.empty();
       has_time = deps_.now() < deadline) {
    auto next = loads_.upper_bound(last_loaded_);
    last_loaded_ = (next == loads_.end() ? loads_.begin() : next)->first;
    apply(last_loaded_);
  }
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
    auto entries = log_.state_of(key, std::move(tail), last_index, &gathered_);
    if (!entries) {
      last_round_.is_complete = false;
      return;
    }
    begin_step();
    write_entries(*records_, key, *entries, false);
  }
}

// -- checkpoints --------------------------------------------------------------

void log_applier::checkpoint_all() {
  std::lock_guard writing{writing_};
  repair();
  begin_round();
  continue_round(boot_time::max());
  while (!loads_.empty())
    continue_loads();
  checkpoint(log_.newest_file(), {});
}

void log_applier::checkpoint(std::uint64_t file, boot_time retention) {
  std::unique_lock guard{mutex_};
  std::erase_if(retained_at_, [&](auto& one) {
    return one.second + retention <= deps_.now();
  });
  auto retained = retained_at_;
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
  retained_at_[key] = deps_.now();
}

void log_applier::retain_files(std::uint64_t first, bool has_earlier) {
  std::lock_guard guard{mutex_};
  if (has_earlier || !followed_from_)
    followed_from_ = first;
}

// A replica that returns within this tail needs no copy of the whole store.
std::uint64_t log_applier::tail_files(std::uint64_t newest) {
  auto tail = std::clamp<std::uint64_t>(
      records_->store().statistics().disk_bytes / 4 / log_.file_bytes(), 2, 16);
  std::lock_guard guard{mutex_};
  if (followed_from_ && newest > *followed_from_ + followed_files_max)
    followed_from_.reset();
  // This node may have logged an entry before its owner did.
  return std::max(
      tail, newest - std::min(newest, followed_from_.value_or(newest)) + 2);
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
