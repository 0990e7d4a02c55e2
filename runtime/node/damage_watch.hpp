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

#include <troupe/runtime/file_watch.hpp>
#include <troupe/runtime/http/api_types.hpp>
#include <troupe/runtime/log/damage_note.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/disk_writer.hpp>
#include <troupe/runtime/node/region_notes.hpp>

namespace troupe {

/// Scrubs a node's logs and entity store, and reports their damage.
/// It also sees to what a recovery needs if the log of the map is lost.
///
/// Threads: one of its own reads; `problems` from any.
class damage_watch {
public:
  explicit damage_watch(metrics::registry& metrics);

  void start(std::string node, std::string directory, disk_writer& disk,
             region_notes notes, std::chrono::milliseconds checks_every);
  /// Before the disk goes.
  void stop();
  /// Why the node would not start again; empty if it would.
  std::string unmended() const;

  std::vector<http::problem> problems() const;

private:
  void read_some();
  bool scrub_store();
  void look();
  void look_at_store();
  void remember(std::uint64_t count, const std::string& why);
  void tell(std::size_t log, disk::damage_report now);
  bool remains() const { return logs_[0].remains || logs_[1].remains; }

  std::string directory_;
  disk_writer* disk_ = nullptr;
  std::optional<region_notes> notes_;
  metrics::gauge& remains_;
  metrics::gauge& age_;
  metrics::counter& found_;
  metrics::counter& checks_;
  boot_time checks_every_{0};
  boot_time check_at_{0};
  std::uint64_t next_file_ = 0; // of events; 0: all are read
  /// Likewise in the store, which a start does not read.
  std::uint64_t next_table_ = storage::ordered_store::scrub_start;
  std::optional<disk::damage_note> unsaved_;
  mutable std::mutex mutex_; // guards the next four
  std::string node_;
  std::array<disk::damage_report, 2> logs_; // of events, and of the map
  disk::damage_report store_;
  std::optional<std::pair<boot_time, std::string>> last_; // damage, and why
  std::optional<file_watch> watch_;
};

} // namespace troupe
