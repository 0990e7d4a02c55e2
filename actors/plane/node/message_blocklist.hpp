#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe {

/// Identifies a message in crash reports. The map stores it, so the formula
/// must not change. 0: the call cannot be blocked.
std::uint64_t fingerprint_of(const user_call& call);

/// The node's copy of the messages that the map blocks after crashes.
///
/// Threads: the coordinator's writes, any reads.
class message_blocklist {
public:
  /// `now` is null for a partition that no longer exists.
  void update(partition_key key, const assignment* now);

  /// Checks the message that this thread's `user_code` scopes describe.
  bool blocks_current() const {
    return blocks_any_.load(std::memory_order_acquire) && count_crashes() > 1;
  }
  bool has_current_crashed() const {
    return !is_empty_.load(std::memory_order_acquire) && count_crashes() > 0;
  }

private:
  std::size_t count_crashes() const;

  std::atomic<bool> is_empty_{true};
  std::atomic<bool> blocks_any_{false};
  mutable std::mutex mutex_;
  std::multimap<partition_key, std::uint64_t> fingerprints_; // one per crash
};

} // namespace troupe
