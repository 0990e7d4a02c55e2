#include <troupe/runtime/store/rocks/rocks_database.hpp>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include <rocksdb/perf_context.h>

#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe::storage {

using rocksdb::Status;

// By all iterators of this thread so far, in tables and in memory.
static std::uint64_t tombstones_skipped() {
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  return rocksdb::get_perf_context()->internal_delete_skipped_count;
}

// RocksDB has no code for an exceeded quota.
static bool is_out_of_space(const Status& status) {
  return status.IsNoSpace()
         || status.ToString().ends_with(
             std::generic_category().message(EDQUOT));
}

rocks_database::rocks_database(std::string path, rocksdb::Options options,
                               rocks_access mode,
                               std::shared_ptr<fault_counts> counts)
    : path_(std::move(path)),
      faults_(std::make_shared<fault_listener>(std::move(counts))) {
  options.listeners.push_back(faults_);
  opened_ = options.create_if_missing ? Status::OK() : check_presence();
  if (opened_.ok())
    opened_ = open_files(options, path_, mode, db_);
  // On a full disk, the store starts as one that has failed: it reads, and is
  // reopened when there is space.
  if (is_out_of_space(opened_)
      && open_files(options, path_, rocks_access::read, db_).ok()) {
    faults_->set_failure(std::exchange(opened_, Status::OK()));
    mode = rocks_access::read;
  }
  faults_->add(opened_);
  if (!is_open())
    return;
  has_range_deletions_ = finds_range_deletions();
  if (has_range_deletions_ && mode == rocks_access::write && rewrite().ok())
    has_range_deletions_ = finds_range_deletions();
}

rocksdb::DB& rocks_database::db() const {
  check(opened_);
  return *db_;
}

bool rocks_database::finds_range_deletions() const {
  rocksdb::TablePropertiesCollection tables;
  return !db_->GetPropertiesOfAllTables(&tables).ok()
         || std::ranges::any_of(tables, [](auto& one) {
              return one.second->num_range_deletions > 0;
            });
}

// -- reading ------------------------------------------------------------------

rocksdb::ReadOptions
rocks_database::read_options(const rocksdb::Snapshot* at) const {
  rocksdb::ReadOptions options;
  options.snapshot = at;
  options.fill_cache = at == nullptr; // snapshots serve bulk reads
  return options;
}

bool rocks_database::get(const rocksdb::Snapshot* at, std::string_view key,
                         std::string& value) const {
  auto status = db().Get(read_options(at), key, &value);
  if (!status.IsNotFound())
    check(status);
  return status.ok();
}

// An iterator of RocksDB 7.8 that applies range deletions silently skips the
// rest of a level if it cannot read the first block of a file. Point reads
// apply them correctly. [INV-STORE-5]
void rocks_database::scan(const rocksdb::Snapshot* at, std::string_view from,
                          std::string_view until, const record_visitor& visit,
                          scan_order order) const {
  bool ascends = order == scan_order::ascending;
  auto used = at ? std::make_unique<iterator_pool::entry>() : iterators_.take();
  used->from = from;
  used->until = until;
  auto& next = used->iterator;
  if (!next) {
    auto options = read_options(at);
    options.iterate_lower_bound = &used->from;
    options.iterate_upper_bound = &used->until;
    options.ignore_range_deletions = true;
    next.reset(db().NewIterator(options));
  }
  std::string unused;
  std::uint64_t live = 0, before = tombstones_skipped();
  for (ascends ? next->Seek(from) : next->SeekToLast(); next->Valid();
       ascends ? next->Next() : next->Prev(), ++live) {
    auto key = next->key().ToStringView();
    bool is_deleted = has_range_deletions_ && !get(at, key, unused);
    if (!is_deleted && !visit(key, next->value().ToStringView()))
      break;
  }
  check(next->status());
  if (at)
    return;
  auto skipped = tombstones_skipped() - before;
  if (next->Valid())
    (ascends ? until : from) = next->key().ToStringView();
  if (tombstone_ranges::is_dense(skipped, live))
    tombstones_.skipped(from, until, skipped);
  iterators_.give_back(std::move(used));
}

std::uint64_t rocks_database::disk_bytes() const {
  std::uint64_t bytes = 0;
  if (is_open())
    db_->GetIntProperty("rocksdb.live-sst-files-size", &bytes);
  return bytes;
}

// -- writing ------------------------------------------------------------------

void rocks_database::write(std::span<const change> changes) {
  check_writable();
  rocksdb::WriteBatch batch;
  for (auto& one : changes)
    check(one.value ? batch.Put(one.key, *one.value) : batch.Delete(one.key));
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  check(db().Write(options, &batch));
  iterators_.expire();
}

void rocks_database::flush() {
  check_writable();
  rocksdb::FlushOptions options;
  options.allow_write_stall = true; // otherwise it waits for compactions
  check(db().Flush(options));
}

void rocks_database::touch() {
  write(std::array{change{}});
  flush();
}

// -- compaction ---------------------------------------------------------------

rocksdb::CompactRangeOptions rocks_database::compact_options() {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.allow_write_stall = true; // automatic compactions may be off
  options.canceled = &is_cancelled_;
  return options;
}

Status rocks_database::rewrite(const rocksdb::Slice* first,
                               const rocksdb::Slice* last) {
  auto options = compact_options();
  options.bottommost_level_compaction =
      rocksdb::BottommostLevelCompaction::kForceOptimized;
  return db().CompactRange(options, first, last);
}

void rocks_database::compact() {
  check_writable();
  check(rewrite());
  touch(); // the manifest lists the key ranges of the old files until then
}

void rocks_database::erased(std::string from, std::string until,
                            std::uint64_t bytes) {
  erased_[std::move(from)] = std::move(until);
  erased_bytes_ += bytes;
}

// Waiting for a share of the store bounds the bytes rewritten per byte freed.
void rocks_database::maintain(bool is_disk_full) {
  iterators_.expire();
  check_writable();
  if (std::exchange(is_disk_full_, is_disk_full) != is_disk_full)
    std::ignore = db().SetOptions(
        {{"disable_auto_compactions", is_disk_full ? "true" : "false"}});
  bool is_reclaiming = reclaiming_.valid()
                       && reclaiming_.wait_for(std::chrono::seconds{0})
                              != std::future_status::ready;
  if (is_reclaiming)
    return;
  if (!erased_.empty() && (is_disk_full || erased_bytes_ >= disk_bytes() / 16))
    return start_reclaiming();
  if (is_disk_full)
    return;
  if (auto due = tombstones_.take_due(std::chrono::steady_clock::now()))
    reclaiming_ =
        std::async(std::launch::async, &rocks_database::drop_tombstones, this,
                   std::move(*due));
}

void rocks_database::start_reclaiming() {
  auto ranges = std::exchange(erased_, {});
  erased_bytes_ = 0;
  if (!is_disk_full_) // one pass is faster, but needs more space
    ranges = {{ranges.begin()->first, ranges.rbegin()->second}};
  reclaiming_ = std::async(std::launch::async, &rocks_database::reclaim, this,
                           std::move(ranges));
}

void rocks_database::reclaim(key_ranges ranges) {
  name_thread("troupe.reclaim");
  for (auto& [from, until] : ranges) {
    rocksdb::Slice begin{from}, end{until};
    faults_->add(db_->CompactRange(compact_options(), &begin, &end));
  }
}

bool rocks_database::has_dense_tombstones(rocksdb::Slice from,
                                          rocksdb::Slice until) const {
  constexpr std::uint64_t live_max = 65536;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = &until;
  std::unique_ptr<rocksdb::Iterator> next{db_->NewIterator(options)};
  std::uint64_t live = 0, before = tombstones_skipped();
  auto is_dense = [&] {
    return tombstone_ranges::is_dense(tombstones_skipped() - before, live);
  };
  for (next->Seek(from); next->Valid() && live < live_max && !is_dense();
       ++live)
    next->Next();
  return is_dense();
}

// The deletions may be scattered, or have gone with those of another range.
void rocks_database::drop_tombstones(const tombstone_ranges::range& in) {
  name_thread("troupe.reclaim");
  auto began = std::chrono::steady_clock::now();
  rocksdb::Slice first{in.first}, last{in.last};
  if (has_dense_tombstones(first, last))
    faults_->add(rewrite(&first, &last)); // it flushes the memtable first
  tombstones_.compacted(began, std::chrono::steady_clock::now());
}

// -- damage -------------------------------------------------------------------

std::string rocks_database::describe(const Status& error) const {
  auto* verdict = is_unknown_format(error)
                      ? " has a format that this build of RocksDB cannot read: "
                  : is_damage(error) ? " is damaged: "
                                     : " has failed: ";
  return "the entity store " + path_ + verdict + error.ToString();
}

void rocks_database::check(const Status& status) const {
  if (status.ok())
    return;
  faults_->add(status);
  throw storage_error{describe(status)};
}

void rocks_database::check_writable() const {
  if (auto failure = faults_->failure(); !failure.ok())
    throw storage_error{describe(failure)};
}

// An error other than absence, such as a lack of permission, is no damage.
Status rocks_database::check_presence() const {
  std::error_code error;
  return std::filesystem::exists(path_ + "/CURRENT", error) || error
             ? Status::OK()
             : Status::NotFound("the file CURRENT is missing");
}

// An I/O error may pass, so a table is damaged only while it is unreadable.
std::string rocks_database::damage() {
  for (auto& status : {faults_->damage(), check_presence()})
    if (!status.ok())
      return describe(status);
  auto suspects = faults_->take_suspects();
  if (suspects.empty() || !is_open())
    return {};
  for (auto& table : tables_of(*db_))
    if (suspects.contains(table.file_number))
      if (auto status = check_table(*db_, table);
          status.IsIOError() || is_damage(status)) {
        faults_->add(status);
        return describe(status);
      }
  return {};
}

// A pass goes from new tables to old ones, so that it ends under any load.
std::uint64_t rocks_database::scrub(std::uint64_t position) {
  for (auto& table : tables_of(db()))
    if (table.file_number < position) {
      check(check_table(*db_, table));
      return table.file_number;
    }
  check(check_manifest(*db_));
  return 0;
}

} // namespace troupe::storage
