#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Delays the restart of partitions that crash right after starting, because
/// each start costs Raft entries and a copy of any durable state. The delay
/// begins with the third consecutive crash and doubles. Its limit is low, since
/// a single key may be the cause while all other keys wait.
///
/// In:      each partition that changed.
/// Threads: none of its own.
class crash_backoff {
public:
  /// `a` is the new assignment, or null if the partition was removed.
  void changed(boot_time now, partition_key key, const assignment* a) {
    auto found = all_.find(key);
    if (!a) {
      all_.erase(key);
    } else if (a->stage == stage::unassigned && a->failure) {
      failed(now, a->epoch, all_[key]);
    } else if (a->stage == stage::running && found != all_.end()) {
      found->second.runs_since = found->second.runs_since.value_or(now);
    }
  }

  bool waits(boot_time now, partition_key key) const {
    auto found = all_.find(key);
    return found != all_.end() && now < found->second.until;
  }

private:
  static constexpr boot_time stable_after = std::chrono::seconds{1};
  static constexpr boot_time delay_min = std::chrono::milliseconds{250};
  static constexpr boot_time delay_max = std::chrono::seconds{2};
  static constexpr int crashes_tolerated = 2;

  struct history {
    epoch last_failed;
    std::optional<boot_time> runs_since;
    int crashes = 0; // saturates at `crashes_tolerated`
    boot_time delay{0};
    boot_time until{0};
  };

  // Starts that fail do not count: they end in quarantine.
  static void failed(boot_time now, epoch which, history& of) {
    bool is_first = !of.last_failed;
    if (std::exchange(of.last_failed, which) == which
        || !(is_first || of.runs_since))
      return;
    if (is_first || now - *of.runs_since >= stable_after)
      of = {which, {}, 0, {}, {}};
    of.runs_since.reset();
    if (of.crashes < crashes_tolerated)
      ++of.crashes;
    else
      of.delay = std::clamp(2 * of.delay, delay_min, delay_max);
    of.until = now + of.delay;
  }

  std::map<partition_key, history> all_;
};

} // namespace troupe
