#pragma once

#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/store/ordered_store.hpp>

namespace troupe::storage {

using replication::entry_id;

/// The entity partitions of a node in one `ordered_store`. Each has its records
/// and a position: the last log entry that they include.
///
/// Threads: any may read; one at a time changes it.
class record_store final : public entities::record_provider {
public:
  explicit record_store(std::shared_ptr<ordered_store> store);

  static std::string key_of(partition_key partition, entities::table in,
                            std::string_view key);
  static void scan(const ordered_view& view, partition_key partition,
                   entities::table in, std::string_view from,
                   std::string_view until, const record_visitor& visit,
                   scan_order order = {});
  static entry_id applied_in(const ordered_view& view, partition_key key);

  ordered_store& store() const { return *store_; }
  std::vector<partition_key> partitions() const;
  /// Index 0: the partition is absent or incomplete.
  entry_id applied(partition_key key) const;

  /// Writes the changes and the position atomically. [INV-STORE-1]
  void write(partition_key key, std::vector<change> changes, entry_id position);
  struct erasure {
    std::string next_key;
    std::uint64_t bytes;
  };
  /// Erases some records of the partition, and returns whether it is gone.
  bool erase_page(partition_key key, erasure& progress);
  /// Replaces a damaged store by an empty one.
  void reset();
  /// As `ordered_store::reopen`. Positions go back, and reads that need a later
  /// one fail.
  void reopen();

  std::unique_ptr<entities::record_source> open(partition_key key) override;
  bool has_failed() const override { return is_stalled(boot_time::min()); }
  bool is_stalled(boot_time now) const override {
    return now >= stalls_at.load();
  }
  void request_apply() override { apply_requested = true; }
  bool reads_slowly() const override { return reads_slowly_; }
  /// Of the oldest read that is in progress.
  boot_time read_age() const;

  /// The deadline of the applier's current step.
  std::atomic<boot_time> stalls_at{boot_time::max()};
  std::atomic<bool> apply_requested{false};

private:
  class reader;
  class running_read;
  /// Readers keep a reference, so an entry of `partitions_` is never removed.
  struct status {
    bool exists = false;
    entry_id applied{};
    std::atomic<std::uint64_t> changes = 0; // of this object
    std::atomic<std::uint64_t> erasures = 0;
  };

  bool exists(partition_key key) const;
  void set_applied(partition_key key, entry_id position);
  void add_read_time(boot_time took);
  void invalidate(partition_key key);
  void invalidate_all();
  void set_positions(const std::map<partition_key, entry_id>& all);

  const std::shared_ptr<ordered_store> store_;
  std::atomic<boot_time> mean_read_time_{};
  std::atomic<bool> reads_slowly_{false};
  mutable std::mutex mutex_; // guards the rest
  std::map<partition_key, status> partitions_;
  std::list<boot_time> reads_; // when each has begun, oldest first
};

} // namespace troupe::storage
