// A record's key is (region, partition, table, key). A position's key is four
// zero bytes, which no region has, and then (region, partition).
#include <troupe/runtime/store/record_store.hpp>

#include <sys/resource.h>

#include <algorithm>

#include <troupe/cluster/entity/format/ordered_keys.hpp>

namespace troupe::storage {

namespace {

constexpr std::string_view position_prefix{"\0\0\0\0", 4};

std::string prefix_of(partition_key key) {
  return entities::ordered_key(std::uint64_t{key.region.value} << 32
                               | key.partition);
}

std::string position_key(partition_key key) {
  return std::string{position_prefix} + prefix_of(key);
}

entry_id decode_position(std::string_view bytes) {
  entry_id position;
  entities::read_fields(bytes, position.epoch.value, position.index);
  return position;
}

std::map<partition_key, entry_id> positions_in(const ordered_view& view) {
  std::map<partition_key, entry_id> all;
  auto add = [&](std::string_view key, std::string_view value) {
    auto both = entities::ordered_number<std::uint64_t>(
        key.substr(position_prefix.size()));
    all[{region_id{static_cast<std::uint32_t>(both >> 32)},
         static_cast<partition_id>(both)}] = decode_position(value);
    return true;
  };
  view.scan(position_prefix, entities::prefix_end(std::string{position_prefix}),
            add);
  return all;
}

// Other tables delete all the time, and are read from beyond their deletions.
void report_purges(ordered_store& to, std::span<const change> sorted) {
  using entities::table;
  constexpr std::ptrdiff_t run_min = 2048;
  auto table_of = [](const change& one) {
    return static_cast<table>(one.key[sizeof(std::uint64_t)]);
  };
  for (auto first = sorted.begin(); sorted.end() - first >= run_min;) {
    auto in = table_of(*first);
    auto end = std::find_if(first, sorted.end(), [&](auto& one) {
      return one.value || table_of(one) != in;
    });
    if (end - first >= run_min
        && (in == table::states || in == table::map_entries))
      to.purged(first->key, end[-1].key);
    first = std::max(end, first + 1);
  }
}

boot_time steady_now() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

// How often this thread has waited. Preemption does not count.
long waits_of_thread() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

} // namespace

class record_store::running_read {
public:
  explicit running_read(record_store& from) : from_(from) {
    std::lock_guard guard{from_.mutex_};
    began_ = from_.reads_.insert(from_.reads_.end(), steady_now());
  }
  running_read(const running_read&) = delete;
  running_read& operator=(const running_read&) = delete;

  ~running_read() {
    std::lock_guard guard{from_.mutex_};
    from_.reads_.erase(began_);
  }

  boot_time age() const { return steady_now() - *began_; }

private:
  record_store& from_;
  std::list<boot_time>::iterator began_;
};

/// A read fails if the partition was erased before or during it.
class record_store::reader final : public entities::record_source {
public:
  reader(record_store& from, partition_key key, const status& current)
      : from_(from), key_(key), status_(current) {}

  // Each step of a partition asks, so this avoids the store's lock.
  entry_id applied() const override {
    if (auto changes = status_.changes.load();
        std::exchange(seen_changes_, changes) != changes)
      applied_ = from_.applied(key_);
    return applied_;
  }
  void require(entry_id entry) override { required_ = entry; }

  bool get(entities::table in, std::string_view key,
           std::string& value) override {
    auto before = begin_read();
    running_read read{from_};
    auto waits = waits_of_thread();
    bool exists = from_.store().get(key_of(key_, in, key), value);
    // Waiting for a processor does not make the disk slow.
    auto took = read.age();
    bool has_waited =
        took > std::chrono::microseconds{50} && waits_of_thread() != waits;
    from_.add_read_time(has_waited ? took : boot_time{});
    check(before);
    return exists;
  }

  void scan(entities::table in, std::string_view from, std::string_view until,
            const record_visitor& visit, scan_order order) override {
    auto before = begin_read();
    running_read read{from_};
    record_store::scan(from_.store(), key_, in, from, until, visit, order);
    check(before);
  }

private:
  struct read_start {
    std::uint64_t erasures;
    entry_id applied;
  };

  // In this order, so that `check` sees an erasure after `applied` was read.
  read_start begin_read() const { return {status_.erasures, applied()}; }

  void check(const read_start& before) const {
    if (before.applied < required_ || status_.erasures != before.erasures)
      throw storage_error{"the entity store was damaged or has failed, and no "
                          "longer has this partition"};
  }

  record_store& from_;
  partition_key key_;
  const status& status_;
  entry_id required_;
  mutable std::uint64_t seen_changes_ = 0;
  mutable entry_id applied_;
};

record_store::record_store(std::shared_ptr<ordered_store> store)
    : store_(std::move(store)) {
  try {
    set_positions(positions_in(*store_));
  } catch (const storage_error&) {
    if (store_->damage().empty()) // otherwise the applier resets it
      throw;
  }
}

std::string record_store::key_of(partition_key partition, entities::table in,
                                 std::string_view key) {
  auto stored = prefix_of(partition);
  stored += static_cast<char>(in);
  stored += key;
  return stored;
}

void record_store::scan(const ordered_view& view, partition_key partition,
                        entities::table in, std::string_view from,
                        std::string_view until, const record_visitor& visit,
                        scan_order order) {
  auto prefix = key_of(partition, in, {});
  view.scan(
      key_of(partition, in, from),
      until.empty() ? entities::prefix_end(prefix)
                    : key_of(partition, in, until),
      [&](auto key, auto value) {
        return visit(key.substr(prefix.size()), value);
      },
      order);
}

entry_id record_store::applied_in(const ordered_view& view, partition_key key) {
  std::string bytes;
  return view.get(position_key(key), bytes) ? decode_position(bytes)
                                            : entry_id{};
}

std::vector<partition_key> record_store::partitions() const {
  std::vector<partition_key> keys;
  std::lock_guard guard{mutex_};
  for (auto& [key, one] : partitions_)
    if (one.exists)
      keys.push_back(key);
  return keys;
}

bool record_store::exists(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto found = partitions_.find(key);
  return found != partitions_.end() && found->second.exists;
}

void record_store::set_applied(partition_key key, entry_id position) {
  std::lock_guard guard{mutex_};
  auto& one = partitions_[key];
  one.exists = true;
  one.applied = position;
  ++one.changes;
}

boot_time record_store::read_age() const {
  std::lock_guard guard{mutex_};
  return reads_.empty() ? boot_time{} : steady_now() - reads_.front();
}

// One very long read does not keep the store slow for long. Concurrent readers
// may overwrite each other's samples.
void record_store::add_read_time(boot_time took) {
  auto mean = mean_read_time_.load();
  took = std::min<boot_time>(took, std::chrono::milliseconds{50});
  mean += (took - mean) / 32;
  mean_read_time_ = mean;
  // Reading ahead breaks up waves, which costs more than shorter reads do. It
  // also halves the mean, because the partition then repeats each read.
  reads_slowly_ = mean > std::chrono::microseconds{reads_slowly_ ? 200 : 400};
}

entry_id record_store::applied(partition_key key) const {
  std::lock_guard guard{mutex_};
  auto found = partitions_.find(key);
  return found == partitions_.end() ? entry_id{} : found->second.applied;
}

void record_store::write(partition_key key, std::vector<change> changes,
                         entry_id position) {
  auto bytes = entities::joined_fields(position.epoch.value, position.index);
  changes.push_back({position_key(key), bytes});
  store_->write(changes);
  if (position.index > 0) // `erase_page` gives its own hint
    report_purges(*store_, changes);
  set_applied(key, position);
}

void record_store::invalidate(partition_key key) {
  std::lock_guard guard{mutex_};
  auto& one = partitions_[key];
  one.applied = {};
  ++one.changes; // first: a read that sees the erasure must see this too
  ++one.erasures;
}

// Position 0 marks the partition as incomplete until its last record is gone.
bool record_store::erase_page(partition_key key, erasure& progress) {
  constexpr std::size_t batch_records = 4096;
  if (!exists(key))
    return true;
  invalidate(key);
  auto from = prefix_of(key), until = entities::prefix_end(from);
  std::vector<change> batch;
  store_->snapshot()->scan(std::max(from, progress.next_key), until,
                           [&](auto name, auto value) {
                             batch.push_back({std::string{name}, {}});
                             progress.bytes += name.size() + value.size();
                             return batch.size() < batch_records;
                           });
  if (batch.size() == batch_records) {
    progress.next_key = batch.back().key;
    write(key, std::move(batch), {});
    return false;
  }
  batch.push_back({position_key(key), {}});
  store_->write(batch);
  if (progress.bytes > 0)
    store_->erased(from, until, progress.bytes);
  std::lock_guard guard{mutex_};
  partitions_[key].exists = false;
  return true;
}

void record_store::invalidate_all() {
  for (auto key : partitions())
    invalidate(key);
}

void record_store::set_positions(const std::map<partition_key, entry_id>& all) {
  for (auto [key, position] : all)
    set_applied(key, position);
}

void record_store::reset() {
  store_->reset([this](auto&) { invalidate_all(); });
}

void record_store::reopen() {
  std::map<partition_key, entry_id> positions;
  store_->reopen([&](auto& next) {
    positions = positions_in(next);
    invalidate_all();
  });
  set_positions(positions);
}

std::unique_ptr<entities::record_source> record_store::open(partition_key key) {
  std::lock_guard guard{mutex_};
  return std::make_unique<reader>(*this, key, partitions_[key]);
}

} // namespace troupe::storage
