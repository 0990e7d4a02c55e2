#pragma once

#include <deque>

#include <troupe/cluster/coordinator/stalled_logs.hpp>
#include <troupe/cluster/node/map_snapshots.hpp>

namespace troupe {

/// Its effect may be irreversible, so the leader first confirms its majority.
bool is_grave(const proto::CommandRequest& x);
/// The facts have news that should not wait for a tick.
bool tells_any(const proto::Facts& x);

/// What a node does while it leads: it renews leases, takes commands, proposes
/// the planner's entries, and changes the voters.
class leader_role {
public:
  explicit leader_role(node_context& node) : node_(node) {}

  /// Call it after the context's leadership has changed.
  void changed(boot_time now, const raft::leadership& before);
  void tick(boot_time now, const map_snapshots& snapshots);
  bool is_proposing() const { return proposed_.has_value(); }

  void on(boot_time now, proto::LinkCheck check);
  void on(boot_time now, node_id from, const proto::Heartbeat& beat);
  void on(boot_time now, node_id from, const proto::CommandRequest& request);
  void take_command(boot_time now, command_origin from,
                    const proto::CommandRequest& request);

  /// Raft's own heartbeat has begun a round, which waiting renewals join.
  void round_began() { echoes_.beat(node_.raft.round()); }
  /// A majority has answered the round. Sends the lease renewals, and returns
  /// those for this node.
  std::vector<proto::Echo> renew_leases(boot_time now, std::uint64_t round);
  void start_round();
  /// True: some commands had waited for the round.
  bool release_commands(boot_time now, std::uint64_t round);

  /// Like `change_members`, only while the node `decides`; and one at a time.
  void propose(boot_time now);
  void entry_applied(const raft::entry& entry,
                     const decltype(applied::results)& results);
  void change_members(boot_time now);
  bool hand_over();

private:
  struct held_command { // until a majority has answered the round
    command_origin from;
    proto::CommandRequest request;
    std::uint64_t round;
  };
  static constexpr auto no_round = ~std::uint64_t{0}; // later than any
  struct in_flight {
    proposal what;
    raft::term term;
    log_index index;
  };

  node_context& node_;
  echo_queue echoes_;
  stalled_logs stalled_{node_.settings()};
  std::deque<held_command> held_;
  std::optional<in_flight> proposed_;
  boot_time led_from_{0};       // the failure detector counts from here
  boot_time next_members_{0};   // check of the voters
  boot_time next_hand_over_{0}; // as one voter too many
  node_id offered_to_;          // the last node that was offered the lead
};

} // namespace troupe
