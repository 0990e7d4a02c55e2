#pragma once

#include <map>
#include <utility>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Recent proof that a move's owner and target reach each other. Without it, a
/// partition could pause and then wait for a state that cannot travel.
///
/// Invariants: [INV-COORD-14] in cluster/README.md.
/// Threads:    none of its own.
class link_checks {
public:
  using pair = std::pair<node_id, node_id>; // the owner and the target

  explicit link_checks(const cluster_settings& settings)
      : interval_(settings.heartbeat), validity_(settings.lease / 2) {}

  /// Also renews the proof, so that a series of moves does not wait again.
  bool is_proven(boot_time now, pair ends) {
    auto& one = checks_[ends];
    if (now >= one.next_at) {
      one.next_at = now + interval_;
      due_.push_back(ends);
    }
    return now < one.valid_until;
  }

  std::vector<pair> take_due() { return std::exchange(due_, {}); }

  /// A check that took long proves nothing about the present.
  void passed(boot_time now, pair ends, boot_time asked_at) {
    if (now - asked_at < 4 * validity_)
      checks_[ends].valid_until = now + validity_;
  }

private:
  struct check {
    boot_time next_at{0};
    boot_time valid_until{0};
  };

  boot_time interval_;
  boot_time validity_;
  std::map<pair, check> checks_; // at most one for each pair of node ids
  std::vector<pair> due_;
};

} // namespace troupe
