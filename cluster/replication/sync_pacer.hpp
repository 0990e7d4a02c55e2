#pragma once

#include <algorithm>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe::replication {

/// Decides when an idle disk begins a write. The entries of one wave of calls
/// come from several owners within a moment, and the first would take a sync
/// for itself. So a write waits briefly for as many owners as have recently
/// overlapped. Entries that arrive during a write never wait for more.
///
/// Threads: none of its own.
class sync_pacer {
public:
  /// Waiting for further owners would save little more.
  static constexpr std::size_t owners_max = 4;

  /// The wait is also limited to 0.4 ms.
  explicit sync_pacer(boot_time delay_max = boot_time::max())
      : delay_max_(
          std::min<boot_time>(delay_max, std::chrono::microseconds{400})) {}

  void add_entries_of(node_id owner) {
    if (owners_.size() < owners_max
        && std::ranges::find(owners_, owner) == owners_.end())
      owners_.push_back(owner);
    expected_ = std::max(expected_, owners_.size());
  }

  /// When the next write begins, unless the other owners' entries come before.
  boot_time due(boot_time now) {
    if (has_waited_ || owners_.empty() || owners_.size() >= expected_)
      return now;
    deadline_ = std::min(deadline_, now + delay_max_);
    return deadline_;
  }

  void write_began() {
    if (is_waiting())
      expected_ = owners_.size();
    deadline_ = boot_time::max();
  }

  void disk_is_free(bool has_write) {
    if (is_waiting())
      return;
    has_waited_ = has_write;
    if (!has_write)
      owners_.clear();
  }

private:
  bool is_waiting() const { return deadline_ != boot_time::max(); }

  boot_time delay_max_;
  std::vector<node_id> owners_; // since the disk was last idle
  std::size_t expected_ = 0;
  bool has_waited_ = false; // the queued entries came during a write
  boot_time deadline_ = boot_time::max();
};

} // namespace troupe::replication
