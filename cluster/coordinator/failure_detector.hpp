#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// When a leader may take a silent node's partitions away.
///
/// A node's lease runs from the time at which it sent a heartbeat that a leader
/// echoed; this leader received it later. So `lease + margin` after the last
/// one it received, no lease of the node runs any more. A new leader counts
/// from the latest time at which a voter that elected it had acknowledged the
/// leader before: no later heartbeat can have been echoed. [INV-LEASE-3]
///
/// The node's lease may be longer than this one's: its own is given where it is
/// known, with its margin, and the longer one counts.
///
/// However long ago that is, those who live get the time of a few heartbeats to
/// find the new leader: an election that took long is no reason to move. Nor is
/// a leader's own pause.
///
/// A node that said itself that it begins nothing any more needs no waiting.
/// One whose machine still acknowledges what it is sent has not ended, nor lost
/// its power: it stands still, with all that its partitions have. It gets more
/// time.
///
/// Threads: none of its own.
class failure_detector {
public:
  explicit failure_detector(const cluster_settings& settings)
      : lease_(settings.lease + settings.margin),
        crash_grace_(settings.crash_grace),
        slow_grace_(settings.slow_grace),
        suspicion_(4 * settings.heartbeat) {}

  void adjust(const cluster_settings& settings) {
    crash_grace_ = settings.crash_grace;
    slow_grace_ = settings.slow_grace;
  }

  /// This node leads since `now`; `base` as said above.
  void lead(boot_time base, boot_time now) {
    base_ = base;
    led_since_ = now;
    heard_.clear();
    slow_.clear();
    released_.clear();
    unawaited_.clear();
  }

  /// This node did not run for so long. Others may not have either, and what
  /// they said since is not read yet.
  void stood_still(boot_time now, boot_time span) {
    woke_at_ = now;
    led_since_ = std::min(now, led_since_ + span);
    for (auto& [node, one] : heard_)
      one.but_for_pauses = std::min(now, one.but_for_pauses + span);
  }

  void heard(node_id node, boot_time now) {
    auto& last = heard_[node];
    if (last.at < now)
      last = {now, now};
    released_.erase(node);
    unawaited_.erase(node);
  }

  /// The node's present silence gets no `crash_grace`.
  void stop_awaiting(node_id node) { unawaited_.insert(node); }

  /// It is silent, but its machine has acknowledged what it was sent.
  void acknowledges(node_id node, boot_time now) { slow_[node] = now; }
  bool only_slow(node_id node, boot_time now) const {
    auto i = slow_.find(node);
    return i != slow_.end() && now - i->second <= suspicion_;
  }

  void released(node_id node) { released_.insert(node); }
  bool is_released(node_id node) const { return released_.count(node) != 0; }

  bool has_heard(node_id node) const { return heard_.count(node) != 0; }
  boot_time last_heard(node_id node) const {
    auto i = heard_.find(node);
    return i == heard_.end() ? base_ : std::max(base_, i->second.at);
  }

  bool suspected(node_id node, boot_time now,
                 boot_time its_lease = boot_time{0}) const {
    return now - last_heard(node) > suspicion(its_lease);
  }

  /// No lease of the node can run any more.
  bool is_lease_over(node_id node, boot_time now, boot_time its_lease) const {
    return is_silent(node, now, its_lease, boot_time{0});
  }
  /// The same, and it has not restarted within `crash_grace`.
  bool expired(node_id node, boot_time now,
               boot_time its_lease = boot_time{0}) const {
    return is_silent(node, now, its_lease, grace_of(node));
  }
  /// The same, and it has had the time that it gets if it is only slow.
  bool lost(node_id node, boot_time now, boot_time its_lease) const {
    auto i = heard_.find(node);
    auto since = i == heard_.end() ? base_ : i->second.but_for_pauses;
    return expired(node, now, its_lease)
           && (is_released(node) || !only_slow(node, now)
               || is_over(since + grace_of(node), now - slow_grace_,
                          its_lease));
  }

  /// Who has a long lease has long pauses between its heartbeats too.
  boot_time suspicion(boot_time its_lease) const {
    return std::max(suspicion_, its_lease / 5);
  }

private:
  struct last_word {
    boot_time at{0};
    boot_time but_for_pauses{0}; // later by those of this node since
  };

  boot_time grace_of(node_id node) const {
    return unawaited_.contains(node) ? boot_time{0} : crash_grace_;
  }
  bool is_silent(node_id node, boot_time now, boot_time its_lease,
                 boot_time grace) const {
    return is_released(node)
           || (is_over(last_heard(node) + grace, now, its_lease)
               && now - woke_at_ > suspicion(its_lease));
  }
  bool is_over(boot_time heard, boot_time now, boot_time its_lease) const {
    return now - heard > std::max(lease_, its_lease)
           && now - led_since_ > suspicion(its_lease);
  }

  boot_time lease_; // with the margin
  boot_time crash_grace_;
  boot_time slow_grace_;
  boot_time suspicion_;
  boot_time base_{0};
  boot_time led_since_{0};
  boot_time woke_at_{0};
  std::map<node_id, last_word> heard_;
  std::map<node_id, boot_time> slow_; // when they were last seen to be
  std::set<node_id> released_;
  std::set<node_id> unawaited_;
};

} // namespace troupe
