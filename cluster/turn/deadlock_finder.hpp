#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <troupe/cluster/turn/turn_table.hpp>
#include <troupe/proto/message.pb.h>

namespace troupe {

/// Finds handlers that wait for each other in separate chains.
///
/// A handler that blocks messages sends a probe to the handlers that await
/// them. Each of these passes it on in the same way. A probe that returns has
/// followed a cycle. Only the probe of the cycle's highest turn is passed on,
/// so the cycle is broken in one place.
///
/// A stop that holds messages sends probes too. If one returns, the stop waits
/// for a message that it holds, and lets that message run.
///
/// Invariants: [INV-TURN-3], [INV-TURN-7] in README.md.
/// Threads:    none of its own.
class deadlock_finder {
public:
  /// A handler sends probes after waiting so long, and then once per period.
  static constexpr boot_time patience = std::chrono::milliseconds{200};
  static constexpr boot_time period = std::chrono::milliseconds{300};

  struct victim {
    turn_request request; // has not run
    std::string why;      // names the keys
  };
  struct effects {
    std::vector<std::pair<partition_key, proto::DeadlockProbe>> probes;
    std::vector<victim> victims;
  };

  deadlock_finder(turn_table& turns, partition_key self, std::string region)
      : turns_(turns), self_(self), region_(std::move(region)) {}

  effects tick(boot_time now);
  effects on(const proto::DeadlockProbe& probe, boot_time now);

private:
  using waiters = std::map<partition_key, std::set<turn_id>>;

  bool is_first_visit(const proto::DeadlockProbe& probe, turn_id turn);
  void pass_on(proto::DeadlockProbe probe, turn_id from, effects& out) const;
  void break_cycle(const proto::DeadlockProbe& probe, turn_id waiter,
                   effects& out);

  turn_table& turns_;
  partition_key self_;
  std::string region_;
  boot_time next_round_{0};
  boot_time visits_since_{0};
  /// The origins of recent probes, each with a turn that it has reached.
  std::set<std::tuple<partition_key, turn_id, turn_id>> visits_;
};

} // namespace troupe
