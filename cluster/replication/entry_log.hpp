#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/replication/gap.hpp>
#include <troupe/cluster/replication/log_summary.hpp>

namespace troupe::replication {

/// The facts about a node's log that are known without disk access.
///
/// Threads: any.
class log_view {
public:
  virtual ~log_view() = default;

  virtual std::vector<partition_key> partitions() const = 0;
  virtual entry_id last(partition_key key) const = 0;
  virtual log_summary summary_of(partition_key key) const = 0;
  /// A file is corrupt, so further entries may turn out to be unreadable.
  virtual bool is_damaged() const { return false; }

  /// Little disk space is left, so partitions must not record new events.
  virtual bool is_full() const { return false; }
  /// There is no space for the log's next file.
  virtual bool is_starved() const { return false; }
  /// There is space for replicas that only relieve other disks.
  virtual bool has_spare_space() const { return !is_full(); }

  /// The log has an entry of this epoch or a later one.
  bool reaches(partition_key key, epoch at) const {
    return last(key).epoch >= at;
  }
};

/// The log that all durable partitions of a node share. A truncation is a
/// record (`truncate`, `erase`), so it is ordered with the appends. Compaction
/// removes only entries that the `state_store` covers.
class entry_log : public log_view {
public:
  /// Writes and syncs whole records atomically. The next call must wait for
  /// `done`, which runs on any thread.
  virtual void append(std::vector<std::string> parts,
                      std::function<void()> done) = 0;
  /// As `append`, but it may block the calling thread instead of waking
  /// another.
  virtual void append_here(std::vector<std::string> parts,
                           std::function<void()> done) {
    append(std::move(parts), std::move(done));
  }
  /// The last writes were so short that `append_here` is worth trying.
  virtual bool writes_quickly() const { return false; }
  /// Replaces an `append` and may pause briefly, so that about this many
  /// entries share the next sync.
  virtual void gather(std::size_t, std::function<void()> done) {
    append({}, std::move(done));
  }
  /// Runs the task within 10 ms on the log's thread, unless an `append` or
  /// another task comes first. False: that would need to wake the thread.
  virtual bool call_soon(std::function<void()> /*task*/) { return false; }
  /// As `call_soon`, but it wakes the thread. Only if it `has_timer`.
  virtual void call_within(boot_time /*delay*/, std::function<void()>) {}
  virtual bool has_timer() const { return false; }
  /// Reads a gap's records. It can leave a `rest`. Blocks, and returns
  /// nothing if they are unreadable.
  virtual std::optional<std::vector<std::string>>
  read_missing(gap& missing) const = 0;
  /// Runs blocking tasks one at a time, concurrently with appends.
  virtual void in_background(std::function<void()> task) { task(); }
};

} // namespace troupe::replication
