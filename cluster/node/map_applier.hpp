#pragma once

#include <troupe/cluster/node/announcer.hpp>
#include <troupe/cluster/node/partition_watch.hpp>
#include <troupe/cluster/node/state_exchange.hpp>

namespace troupe {

/// Applies entries and snapshots to this node's map, and passes the changes on
/// to routers, the partition host and the other parts of the node.
class map_applier {
public:
  map_applier(node_context& node, leader_role& leader, announcer& announcements,
              state_exchange& states, map_snapshots& snapshots,
              partition_watch& partitions)
      : node_(node),
        leader_(leader),
        announcer_(announcements),
        states_(states),
        snapshots_(snapshots),
        partitions_(partitions) {}

  void apply(boot_time now, const std::vector<raft::entry>& entries);
  void restore(boot_time now, const raft::snapshot_meta& meta,
               std::string_view bytes);
  void leader_changed(boot_time now) {
    leader_told_ = false;
    tell_leader(now);
  }

  /// Gives up on the nodes that have left without their goodbye.
  void tick(boot_time now);
  void session_ended(node_id with) { farewells_.erase(with); }
  bool awaits_goodbye() const { return !farewells_.empty(); }
  bool is_routing() const { return routing_; }
  /// The number of partitions that have changed since the last call.
  std::size_t take_published() { return std::exchange(published_, 0); }

private:
  struct farewell {
    boot_time until;
    owner_lost then;
  };

  void apply_one(boot_time now, const raft::entry& entry);
  void publish(boot_time now, troupe::applied what);
  void publish_gone(const std::map<region_id, region_settings>& before);
  void publish_all(boot_time now, const std::vector<node_id>& lost);
  std::optional<cluster_view> next_view(const troupe::applied* changes);
  void forget_deleted(boot_time now);
  void begin_routing();
  void lose(boot_time now, node_id id);
  bool map_predates_start() const;
  void tell_leader(boot_time now);

  node_context& node_;
  leader_role& leader_;
  announcer& announcer_;
  state_exchange& states_;
  map_snapshots& snapshots_;
  partition_watch& partitions_;
  std::map<node_id, farewell> farewells_; // of nodes that left gracefully
  std::optional<cluster_view> view_;      // once it is routing
  std::size_t published_ = 0;
  bool routing_ = false;    // routers get the changes
  bool unreadable_ = false; // the log: nothing is applied any more
  bool leader_told_ = true;
};

} // namespace troupe
