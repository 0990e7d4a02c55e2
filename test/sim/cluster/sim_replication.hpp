#pragma once

#include <deque>
#include <functional>
#include <map>

#include <troupe/cluster/node/replica_supervisor.hpp>
#include <troupe/cluster/replication/commit_gate.hpp>
#include <troupe/cluster/replication/replicator.hpp>
#include <troupe/cluster/replication/sync_pacer.hpp>

#include "registry.hpp"

namespace troupe::sim {

class sim_node;

/// Runs the real `replicator`, `replica_supervisor` and `commit_gate` for one
/// simulated process. An entry is "e" and a snapshot is "s", each followed by a
/// `durable_history::state`.
class sim_replication final : replication::replicator_port,
                              public replication::state_store {
public:
  explicit sim_replication(sim_node& node);

  replication::replica_supervisor supervisor;

  /// Returns false if there was nothing to perform.
  bool perform();
  void after_sync(std::function<void()> task);
  void connected(process_id peer);
  void session_ended(process_id peer);
  void receive(process_id from, frame_kind kind, std::string_view bytes);
  state_on_disk load(partition_key key) const override;

  // -- for durable actors -----------------------------------------------------

  void start(partition_key key, epoch at, const partition_state& stored);
  void record(partition_key key);
  void release_all();
  bool is_settled(partition_key key) const;
  void stopped(partition_key key) { owners_.erase(key); }

private:
  struct output {
    replication::entry_id entry;
    durable_history::state state;
  };
  struct owner {
    troupe::epoch epoch;
    replication::entry_id last{};
    durable_history::state state = 0;
    replication::commit_gate gate{};
    replication::output_queue<output> outputs{};
  };

  const replication::log_view& log() const override;
  const replication::state_store& store() const override { return *this; }
  std::uint64_t bytes(partition_key key) const override;
  void assign(partition_key key, const assignment& row,
              replication::replica_counts disks) override;
  void open(std::vector<partition_key> spare) override;
  void drop(std::vector<partition_key> keys) override;
  void offer(node_id to, std::vector<partition_key> spare) override;
  std::vector<replication::finding>
  tick(boot_time patience, replication::node_capacity room,
       const std::function<bool(node_id)>& is_gone) override;
  bool is_catching_up() const override;
  std::vector<node_id> slow_disks() const override {
    return core_.replicas().slow_disks();
  }
  std::set<node_id> damaged_nodes() override { return {}; }

  owner* find(partition_key key, epoch at);
  void abort_start(partition_key key, epoch at);
  void append(partition_key key, const std::vector<std::string>& bodies);
  void release(partition_key key);
  void write_done();
  void send(node_id to, frame_kind kind, std::string bytes);
  void check(partition_key key, const std::string& violation);

  sim_node& node_;
  replication::replicator core_;
  replication::sync_pacer syncs_;
  std::map<partition_key, owner> owners_;
  std::map<node_id, process_id> sessions_;
  std::deque<std::function<void()>> barriers_;
};

} // namespace troupe::sim
