#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/keep/sure_ends.hpp>
#include <troupe/runtime/log/event_log.hpp>

namespace troupe::disk {

/// What can be read of a log of events that `event_log::open` refuses: all
/// writes that are whole, wherever they are. Nothing in its files is changed.
///
/// No node may start from it: as a keeper it would have less than it has
/// acknowledged.
///
/// Errors:  files of another node or of a later release, and those that cannot
///          be opened.
/// Threads: one.
class event_remains {
public:
  static result<event_remains> read(file_system& fs,
                                    const std::string& directory,
                                    const segment_log_settings& settings);

  /// Of each partition the newest state that is whole, and the rows behind it
  /// up to the first that is missing.
  const event_log& log() const { return *log_; }
  const keep::sure_ends& ends() const { return ends_; }

  /// Gives another log the rows, from behind holes too, with which its
  /// partitions go on. False: there were none.
  result<bool> extend(event_log& to) const;

private:
  using visitor = std::function<result<void>(const record_view&)>;

  event_remains(std::unique_ptr<event_log> log,
                const segment_log_settings& settings)
      : log_(std::move(log)), settings_(settings) {}

  result<void> find_files();
  result<std::string> read_file(std::uint64_t seq) const;
  result<void> each_record(const visitor& visit) const;
  result<void> learn();

  std::unique_ptr<event_log> log_;
  segment_log_settings settings_;
  std::vector<std::uint64_t> files_;
  keep::sure_ends ends_;
};

} // namespace troupe::disk
