#pragma once

#include <future>
#include <map>

#include <troupe/runtime/store/ordered_store.hpp>
#include <troupe/runtime/store/rocks/fault_listener.hpp>
#include <troupe/runtime/store/rocks/iterator_pool.hpp>
#include <troupe/runtime/store/rocks/rocks_files.hpp>
#include <troupe/runtime/store/rocks/tombstone_ranges.hpp>

namespace troupe::storage {

/// One RocksDB folder. The functions are those of `ordered_store`.
///
/// Invariants: [INV-STORE-5] in ../README.md.
/// Errors:     `storage_error`. If the folder could not be opened, all reads
///             and writes throw that error.
class rocks_database {
public:
  rocks_database(std::string path, rocksdb::Options options, rocks_access mode,
                 std::shared_ptr<fault_counts> counts);
  ~rocks_database() { cancel_compaction(); }

  bool is_open() const { return db_ != nullptr; }
  bool has_stopped() const { return !faults_->failure().ok(); }
  /// Throws unless it is open.
  rocksdb::DB& db() const;

  bool get(const rocksdb::Snapshot* at, std::string_view key,
           std::string& value) const;
  void scan(const rocksdb::Snapshot* at, std::string_view from,
            std::string_view until, const record_visitor& visit,
            scan_order order) const;

  void write(std::span<const change> changes);
  void flush();
  /// Writes a small table and a new manifest, and reads the table back.
  void touch();
  void compact();
  void cancel_compaction() { is_cancelled_ = true; }
  void erased(std::string from, std::string until, std::uint64_t bytes);
  void purged(std::string_view first, std::string_view last) {
    tombstones_.purged(first, last);
  }
  void maintain(bool is_disk_full);
  std::uint64_t disk_bytes() const;

  std::string damage();
  std::uint64_t scrub(std::uint64_t position);

private:
  using key_ranges = std::map<std::string, std::string>;

  rocksdb::Status check_presence() const;
  bool finds_range_deletions() const;
  rocksdb::ReadOptions read_options(const rocksdb::Snapshot* at) const;
  rocksdb::CompactRangeOptions compact_options();
  /// Compacts all levels, also the last one. Null: there is no bound.
  rocksdb::Status rewrite(const rocksdb::Slice* first = nullptr,
                          const rocksdb::Slice* last = nullptr);
  void start_reclaiming();
  void reclaim(key_ranges ranges);
  bool has_dense_tombstones(rocksdb::Slice from, rocksdb::Slice until) const;
  void drop_tombstones(const tombstone_ranges::range& in);
  std::string describe(const rocksdb::Status& error) const;
  void check_writable() const;
  void check(const rocksdb::Status& status) const;

  const std::string path_;
  const std::shared_ptr<fault_listener> faults_;
  std::atomic<bool> is_cancelled_{false};
  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::Status opened_;
  /// Earlier releases wrote them. Opening removes them, if it can compact.
  bool has_range_deletions_ = true;
  bool is_disk_full_ = false;
  key_ranges erased_; // at most one for each partition
  std::uint64_t erased_bytes_ = 0;
  mutable iterator_pool iterators_;
  mutable tombstone_ranges tombstones_;
  std::future<void> reclaiming_; // last, because it uses the others
};

} // namespace troupe::storage
