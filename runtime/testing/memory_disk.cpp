#include <troupe/runtime/testing/memory_disk.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>
#include <troupe/runtime/log/segment.hpp>

namespace troupe::testing {

static const std::string rows_directory = "/events";
static const std::string lost_directory = "/lost";

void memory_disk::found(raft::snapshot_meta meta, std::string map) {
  snapshot_ = std::move(meta);
  snapshot_bytes_ = std::make_shared<const std::string>(std::move(map));
  hard_ = {snapshot_.term, {}, snapshot_.index};
}

void memory_disk::enqueue(std::function<void()> effect, done then) {
  auto number = next_++;
  pending_.push_back({number, std::move(effect),
                      then ? process_(std::move(then)) : std::move(then)});
  busy_until_ = std::max(busy_until_, time_.now()) + slowness_
                + time_.between(boot_time{0}, delay_max_);
  time_.after(busy_until_ - time_.now(), [this, number] {
    if (pending_.empty() || pending_.front().number != number)
      return; // lost in a crash
    auto one = std::move(pending_.front());
    pending_.pop_front();
    one.effect();
    if (one.then)
      one.then();
  });
}

void memory_disk::write(raft::persist_batch batch, done then) {
  enqueue([this, batch = std::move(batch)] { apply(batch); }, std::move(then));
}

void memory_disk::apply(const raft::persist_batch& batch) {
  if (batch.install) {
    TROUPE_ASSERT(stored_ == *batch.install && stored_bytes_,
                  "install of a snapshot at {} that was not stored",
                  batch.install->index);
    snapshot_ = stored_;
    snapshot_bytes_ = stored_bytes_;
    log_.clear();
  }
  if (batch.truncate_from)
    log_.erase(log_.lower_bound(*batch.truncate_from), log_.end());
  for (auto& e : batch.append)
    log_[e.index] = e;
  if (batch.hard)
    hard_ = *batch.hard;
}

void memory_disk::save(raft::snapshot_meta meta,
                       std::shared_ptr<const std::string> bytes, done then) {
  enqueue(
      [this, meta = std::move(meta), bytes = std::move(bytes)] {
        if (meta.index <= snapshot_.index)
          return;
        snapshot_ = meta;
        snapshot_bytes_ = bytes;
        log_.erase(log_.begin(), log_.upper_bound(meta.index));
      },
      std::move(then));
}

void memory_disk::store(raft::snapshot_meta meta,
                        std::shared_ptr<const std::string> bytes, done then) {
  enqueue(
      [this, meta = std::move(meta), bytes = std::move(bytes)] {
        stored_ = meta;
        stored_bytes_ = bytes;
      },
      std::move(then));
}

void memory_disk::keep(state_name name, epoch at, partition_state state,
                       done then) {
  enqueue(
      [this, name = std::move(name), at, state = std::move(state)] {
        states_[name] = {at, state};
      },
      std::move(then));
}

void memory_disk::drop(state_name name) {
  enqueue([this, name = std::move(name)] { states_.erase(name); }, {});
}

std::optional<partition_state> memory_disk::find(const state_name& name,
                                                 epoch at) const {
  auto i = states_.find(name);
  if (i == states_.end() || i->second.at != at)
    return std::nullopt;
  return i->second.state;
}

void memory_disk::open_rows() {
  if (!files_)
    files_ = disk::files_in_memory();
  disk::segment_log_settings settings;
  settings.segment_bytes = 64u << 10;
  settings.background = false;
  detach();
  events_.reset();
  auto opened = disk::event_log::open(*files_, rows_directory, settings);
  TROUPE_ASSERT(opened, "events in memory: {}", opened.error().what);
  events_ = std::move(*opened);
}

// A write that is under way does not hold it up, and a crash ends it.
void memory_disk::in_background(done f) {
  time_.after(time_.between(boot_time{0}, delay_max_), process_(std::move(f)));
}

void memory_disk::append(std::vector<std::string> parts, done then) {
  std::string rows;
  for (auto& part : parts)
    rows += part;
  enqueue(
      [this, rows = std::move(rows)] {
        if (rows.empty())
          return;
        if (!events_)
          open_rows();
        auto written = events_->append(rows);
        TROUPE_ASSERT(written, "events in memory: {}", written.error().what);
        clean();
      },
      std::move(then));
}

void memory_disk::clean() {
  disk::result<bool> cleaned{true};
  while (cleaned && *cleaned)
    cleaned = events_->compact();
  TROUPE_ASSERT(cleaned, "events in memory: {}", cleaned.error().what);
}

void memory_disk::request_compaction() {
  if (!pending_.empty() && pending_.front().number <= cleaning_)
    return; // a slow disk would never get through them
  cleaning_ = next_;
  enqueue([this] { clean(); }, {});
}

std::vector<std::string>
memory_disk::files_in(const std::string& directory) const {
  std::vector<std::string> out;
  if (files_)
    files_->list(directory, out);
  for (auto& one : out)
    one.insert(0, "/");
  return out;
}

void memory_disk::lose_files() {
  if (!events_ || damage().remains)
    return;
  for (auto& name : files_in(lost_directory))
    files_->unlink(lost_directory + name);
  for (std::uint64_t file = 1; (file = check(file)) > 0;) {
    auto name = '/' + disk::segment_name(file - 1);
    files_->rename(rows_directory + name, lost_directory + name);
  }
  look_at_damage();
}

void memory_disk::look_at_damage() {
  check_files();
  if (damage().remains)
    time_.after(std::chrono::milliseconds{100},
                process_([this] { look_at_damage(); }));
}

std::shared_ptr<storage::record_store>
memory_disk::open_store(std::function<std::set<region_id>()> regions) {
  if (!events_)
    open_rows();
  auto records = std::make_shared<storage::record_store>(store_);
  attach(records, {[this] { return time_.now(); }, std::move(regions)});
  run_store();
  return records;
}

void memory_disk::run_store() {
  time_.after(std::chrono::milliseconds{100}, process_([this] {
                tick_store();
                run_store();
              }));
}

void memory_disk::crash() {
  pending_.clear();
  busy_until_ = {};
}

node_recovered memory_disk::recover() {
  if (damage().remains)
    for (auto& name : files_in(lost_directory))
      files_->rename(lost_directory + name, rows_directory + name);
  if (files_)
    open_rows();
  node_recovered out;
  out.log.hard = hard_;
  out.log.snapshot = snapshot_;
  for (auto& [index, e] : log_)
    if (index > snapshot_.index)
      out.log.log.push_back(e);
  out.log.hard.commit = std::max(hard_.commit, snapshot_.index);
  if (out.log.hard.term < snapshot_.term)
    out.log.hard = {snapshot_.term, {}, out.log.hard.commit};
  out.snapshot = snapshot_bytes_;
  return out;
}

void memory_disk::copy() {
  copy_ = {hard_, log_, snapshot_, snapshot_bytes_, states_, {}, *store_};
  copy_->store.close();
  auto add = [this](const std::string& from) {
    for (auto& name : files_in(from))
      copy_->files[rows_directory + name] =
          *disk::read_file(*files_, from + name);
  };
  add(rows_directory);
  if (damage().remains)
    add(lost_directory);
}

bool memory_disk::restore() {
  if (!copy_)
    return false;
  crash();
  hard_ = copy_->hard;
  log_ = copy_->log;
  snapshot_ = copy_->snapshot;
  snapshot_bytes_ = copy_->snapshot_bytes;
  states_ = copy_->states;
  detach();
  events_.reset();
  *store_ = copy_->store;
  files_ = copy_->files.empty() ? nullptr : disk::files_in_memory();
  for (auto& [path, bytes] : copy_->files)
    (void)disk::replace_file(*files_, path, bytes);
  return true;
}

} // namespace troupe::testing
