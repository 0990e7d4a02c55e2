#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/runtime/health/condition_table.hpp>
#include <troupe/runtime/log/damage_note.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/disk/disk_writer.hpp>
#include <troupe/runtime/node/disk/regions_file_writer.hpp>
#include <troupe/runtime/support/file_watch.hpp>

namespace troupe {

/// Scrubs a node's logs and entity store, and reports their damage.
/// It also updates the list of regions that a recovery needs.
///
/// Threads: any; it reads on one of its own.
class damage_watch {
public:
  damage_watch(metrics::registry& metrics, health::condition_table& table);

  void start(std::string node, std::string directory, disk_writer& disk,
             regions_file_writer regions,
             std::chrono::milliseconds checks_every);
  /// Call it before the disk writer is destroyed.
  void stop();
  /// Why the node would not start again; empty if it would.
  std::string unrepaired() const;

  /// Updates the metrics and then the conditions, without I/O.
  void check();

private:
  void scrub_some();
  bool scrub_store();
  void maintain();
  void update(disk::damage_report& known, disk::damage_report now);
  health::problems findings() const;

  health::condition_table& table_;
  std::string directory_;
  disk_writer* disk_ = nullptr;
  std::optional<regions_file_writer> regions_;
  metrics::gauge& remains_;
  metrics::gauge& age_;
  metrics::counter& found_;
  metrics::counter& checks_;
  boot_time checks_every_{0};
  boot_time check_at_{0};
  std::uint64_t next_file_ = 0; // of events; 0: all are read
  /// Likewise in the store, which a start does not read.
  std::uint64_t next_table_ = storage::ordered_store::scrub_start;
  mutable std::mutex mutex_; // guards the rest, except the thread
  std::string node_;
  std::array<disk::damage_report, 2> logs_; // of events, and of the map
  disk::damage_report store_;
  std::optional<disk::damage_note> unsaved_;
  std::optional<std::pair<boot_time, std::string>> last_; // damage, and why
  std::optional<file_watch> watch_;
};

} // namespace troupe
