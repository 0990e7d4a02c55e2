#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/replication/certain_ends.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe::disk {

/// The readable part of an event log that `event_log::open` refuses: all intact
/// writes, wherever they are. The files are not changed.
///
/// No node may start from it, because its replicas would lack entries that they
/// have acknowledged.
///
/// Errors:  files of another node or of a later release, and those that cannot
///          be opened.
/// Threads: one.
class salvaged_log {
public:
  static result<salvaged_log> read(file_system& fs,
                                   const std::string& directory,
                                   const segment_log_settings& settings);

  /// Has each partition's latest complete snapshot, and the following entries
  /// up to the first missing one.
  const event_log& log() const { return *log_; }
  const replication::certain_ends& ends() const { return ends_; }

  /// Appends to another log the entries that continue its partitions, including
  /// entries after holes. Returns false if there were none.
  result<bool> extend(event_log& to) const;

private:
  using visitor = std::function<result<void>(const record_view&)>;

  salvaged_log(std::unique_ptr<event_log> log,
               const segment_log_settings& settings)
      : log_(std::move(log)), settings_(settings) {}

  result<void> find_files();
  result<std::string> read_file(std::uint64_t seq) const;
  result<void> each_record(const visitor& visit) const;
  result<void> build_index();

  std::unique_ptr<event_log> log_;
  segment_log_settings settings_;
  std::vector<std::uint64_t> files_;
  replication::certain_ends ends_;
};

} // namespace troupe::disk
