#pragma once

#include <atomic>
#include <mutex>
#include <set>
#include <string>

#include <rocksdb/listener.h>

namespace troupe::storage {

struct fault_counts {
  std::atomic<std::uint64_t> io_errors{0};
  std::atomic<std::uint64_t> write_stalls{0};
};

/// The files are intact, but need another build of RocksDB.
bool is_unknown_format(const rocksdb::Status& status);
/// A file is corrupt or missing.
bool is_damage(const rocksdb::Status& status);

/// Collects the errors of one database, from callers and background jobs.
///
/// Threads: any.
class fault_listener final : public rocksdb::EventListener {
public:
  explicit fault_listener(std::shared_ptr<fault_counts> counts)
      : counts_(std::move(counts)) {}

  void add(const rocksdb::Status& error);
  /// The first damage; OK if there was none.
  rocksdb::Status damage() const;
  /// The error that has stopped all changes for good; OK if there was none.
  rocksdb::Status failure() const;
  void set_failure(const rocksdb::Status& error);
  /// The numbers of the tables in I/O errors since the last call.
  std::set<std::uint64_t> take_suspects();

  void OnBackgroundError(rocksdb::BackgroundErrorReason,
                         rocksdb::Status* error) override;
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) override;

private:
  const std::shared_ptr<fault_counts> counts_;
  mutable std::mutex mutex_; // guards the rest
  rocksdb::Status damage_;
  rocksdb::Status failure_;
  std::set<std::uint64_t> suspects_;
};

} // namespace troupe::storage
