#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Partitions that fail again as soon as they run. From the third time in a row
/// their next start waits, longer each time: each costs entries of the log, and
/// a copy of a durable state. Not for long, since one key may be the cause
/// while the others wait.
///
/// In:      each partition that changed.
/// Threads: none of its own.
class relapses {
public:
  /// What the partition became; null: it was cut off.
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
  static constexpr boot_time soon = std::chrono::seconds{1};
  static constexpr boot_time shortest = std::chrono::milliseconds{250};
  static constexpr boot_time longest = std::chrono::seconds{2};
  static constexpr int excused = 2;

  struct history {
    epoch last; // that has failed
    std::optional<boot_time> runs_since;
    int in_a_row = 0; // counted up to `excused`
    boot_time pause{0};
    boot_time until{0};
  };

  // Starts that fail do not count: they end in quarantine.
  static void failed(boot_time now, epoch which, history& of) {
    bool is_first = !of.last;
    if (std::exchange(of.last, which) == which || !(is_first || of.runs_since))
      return;
    if (is_first || now - *of.runs_since >= soon)
      of = {which, {}, 0, {}, {}};
    of.runs_since.reset();
    if (of.in_a_row < excused)
      ++of.in_a_row;
    else
      of.pause = std::clamp(2 * of.pause, shortest, longest);
    of.until = now + of.pause;
  }

  std::map<partition_key, history> all_;
};

} // namespace troupe
