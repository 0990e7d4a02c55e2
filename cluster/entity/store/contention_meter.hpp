#pragma once

#include <array>

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/format/queue.hpp>
#include <troupe/cluster/entity/store/work_counts.hpp>

namespace troupe::entities {

/// Adds up the time that calls, steps and messages wait behind holds, and finds
/// the entities at which they wait longest. Nothing of it is stored.
class contention_meter {
public:
  using time = std::chrono::nanoseconds;

  explicit contention_meter(work_counts& counts) : counts_(counts) {}

  /// Follows each change of a queue.
  void changed(const queue& one);
  /// Counts the waits that go on, and forgets those of over a minute ago.
  void advance(key_range own);
  bool empty() const {
    return waiting_.empty() && waited_[0].empty() && waited_[1].empty();
  }
  /// By key, for the last 30 to 60 s. Of many keys, those with short waits are
  /// missing.
  text_map<time> recent_waits() const;

  time now{}; // the monotonic clock

private:
  struct waiting_items {
    std::string key;
    std::uint64_t count = 0;
    time since{};
  };

  void charge(waiting_items& items);

  work_counts& counts_;
  text_map<waiting_items> waiting_;      // by queue; bounded like the holds
  std::array<text_map<time>, 2> waited_; // in this period and the previous one
  time period_began_{};
};

} // namespace troupe::entities
