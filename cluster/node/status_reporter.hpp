#pragma once

#include <troupe/cluster/node/leader_role.hpp>
#include <troupe/cluster/node/replica_watch.hpp>

namespace troupe {

/// Sends this node's heartbeats with its status, and takes the lease renewals.
class status_reporter {
public:
  status_reporter(node_context& node, leader_role& leader,
                  replica_watch& replicas)
      : node_(node), leader_(leader), replicas_(replicas) {}

  void heartbeat(boot_time now);
  /// Passes on the partition host's news. True: this node's planner has them.
  bool report_news(boot_time now);
  void on(boot_time now, const proto::Echo& echo);
  /// The saved states on the disk are known, so the status is complete.
  void disk_was_searched() { looked_ = true; }

private:
  void add_memory(proto::Facts& facts) const;
  void add_awaiting(proto::Facts& facts) const;
  proto::Facts collect_facts(boot_time now);
  bool says_little() const;

  node_context& node_;
  leader_role& leader_;
  replica_watch& replicas_;
  bool looked_ = false;
};

} // namespace troupe
