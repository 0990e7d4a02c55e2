#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe::storage {

using entities::record_value;
using entities::record_visitor;
using entities::scan_order;
using entities::storage_error;

/// Errors:  all functions of this file throw `storage_error`.
/// Threads: any.
class ordered_view {
public:
  virtual ~ordered_view() = default;
  virtual bool get(std::string_view key, std::string& value) const = 0;
  /// Visits all keys in [from, until), or fails. [INV-STORE-5]
  virtual void scan(std::string_view from, std::string_view until,
                    const record_visitor& visit,
                    scan_order order = {}) const = 0;
};

struct change {
  std::string key;
  record_value value;
};

struct store_statistics {
  std::uint64_t disk_bytes = 0;
  std::uint64_t io_errors = 0; // since the process started, as is the next
  std::uint64_t write_stalls = 0;
  bool has_stopped = false; // only `reopen` helps
};

/// A sorted key-value store without a log of its own. A crash loses a suffix
/// of the writes since the last `flush`.
///
/// Threads: one at a time changes it.
class ordered_store : public ordered_view {
public:
  virtual std::shared_ptr<const ordered_view> snapshot() const = 0;
  /// Applies all changes atomically.
  virtual void write(std::span<const change> changes) = 0;
  virtual void flush() = 0;
  /// Removes deleted and overwritten records from all files. Any thread.
  virtual void compact() = 0;
  /// For a shutdown: makes `compact` fail soon.
  virtual void cancel_compaction() {}
  /// A hint: this many bytes of records in [from, until) were just deleted.
  virtual void erased(std::string /*from*/, std::string /*until*/,
                      std::uint64_t /*bytes*/) {}
  /// A hint: many records in [first, last] were just deleted, and scans will
  /// pass there.
  virtual void purged(std::string_view /*first*/, std::string_view /*last*/) {}
  /// Starts background work. Call it regularly. While the disk is full, only
  /// work that frees space runs.
  virtual void maintain(bool /*is_disk_full*/) {}
  virtual store_statistics statistics() const { return {}; }

  // -- damage -----------------------------------------------------------------

  /// Names a file that is corrupt, unreadable or missing; empty: none is known.
  virtual std::string damage() = 0;
  /// Checks one file, and returns the argument of the next call. A pass starts
  /// with `scrub_start` and ends with 0. Any thread.
  virtual std::uint64_t scrub(std::uint64_t position) = 0;
  static constexpr std::uint64_t scrub_start = ~std::uint64_t{0};
  /// Sees the new content just before readers do. If it or the function that
  /// takes it fails, nothing has changed.
  using switch_hook = std::function<void(const ordered_view&)>;
  /// Continues empty, and keeps the present content as a predecessor.
  virtual void reset(const switch_hook& before_switch) = 0;
  /// Ends the refusal of changes after an I/O error. It loses what a crash
  /// does.
  virtual void reopen(const switch_hook& before_switch) = 0;
  /// The newest first. They outlive the process.
  virtual std::vector<std::shared_ptr<const ordered_view>> predecessors() = 0;
  virtual void discard_predecessors() = 0;

  /// Releases the files. Later reads fail.
  virtual void close() = 0;
};

/// One whole pass of `ordered_store::scrub`, without pauses.
inline void scrub_all(ordered_store& store) {
  for (auto next = ordered_store::scrub_start; next > 0;)
    next = store.scrub(next);
}

} // namespace troupe::storage
