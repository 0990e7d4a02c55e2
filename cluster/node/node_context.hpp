#pragma once

#include <troupe/cluster/coordinator/coordinator.hpp>
#include <troupe/cluster/coordinator/lease.hpp>
#include <troupe/cluster/coordinator/named_keys.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/node/cluster_clock.hpp>
#include <troupe/cluster/node/effects.hpp>
#include <troupe/cluster/raft/driver.hpp>

namespace troupe {

/// Who this node is and how it behaves.
struct node_config {
  node_id self;
  incarnation started;
  std::uint64_t boot_id = 0;
  std::uint64_t seed = 0;
  std::string name;
  std::string address;
  std::string http_address;
  std::vector<std::string> roles;
  std::map<std::string, std::string> labels;
  std::uint32_t weight = 100;
  std::string version;
  bool keeps_disk = true;    // its data directory outlives the process
  bool reserved = false;     // for partitions that want a label of it
  std::uint64_t time_ms = 0; // the wall clock at the start
  cluster_settings settings;
  coordinator::strategies strategies;
  /// A cluster time from near the end of its last run; 0: unknown.
  std::uint64_t last_time_ms = 0;
  std::uint32_t release = 0; // of the program
};

/// What the rest of the process has observed. Heartbeats carry it to the
/// leader.
struct node_facts {
  named_keys::fingerprints keys;
  std::set<region_id> standbys; // its replicas of these regions have standbys
  std::set<region_id> awaiting; // their handlers can wait
  // Moves to this node wait for these two.
  std::vector<partition_key>
      loading;                // standbys, and copies for the entity store
  bool is_copying = false;    // a replica
  bool is_repairing = false;  // its entity store, so other nodes are preferred
  bool is_disk_tight = false; // it takes only replicas that are needed
  boot_time disk_full_until{0};
  memory_use memory;                     // update it before `actor_started` too
  std::vector<node_id> slow_disks;       // among the replicas of its partitions
  std::vector<proto::Remnant> leftovers; // replicas of stranded partitions
  std::optional<proto::NodeLoad> load;   // sent once

  /// This holds for a while, because a disk at its limit fills up repeatedly.
  void disk_is_full(boot_time now) {
    disk_full_until = now + std::chrono::seconds{5};
  }
};

/// What the leader concludes from all heartbeats, and returns with each lease.
struct leader_findings {
  std::vector<node_id> suspected;
  named_keys::others other_keys;
  outage_set outages;
  std::vector<node_id> full_nodes; // sorted
};

/// The state that the parts of a `node_core` share, and their output.
struct node_context {
  node_context(node_config from, const raft::recovered& log);

  node_id self() const { return config.self; }
  const cluster_settings& settings() const { return config.settings; }
  node_id leader() const { return leadership.leader; }
  bool leads() const { return leadership.role == raft::role::leader; }
  /// It leads, and has applied all entries of earlier leaders.
  bool decides() const { return leads() && leadership.caught_up; }
  const raft::configuration& members() const { return raft.given().conf; }
  log_index applied() const { return raft.given().index; }
  bool joined() const;
  bool is_twin(const node_record& self) const;

  void emit(node_effect effect) { effects.push_back(std::move(effect)); }
  void send(node_id to, frame_kind kind,
            const google::protobuf::MessageLite& message) {
    emit(send_frame{to, kind, message.SerializeAsString()});
  }
  void send_raft(const raft::message& message);
  void local_event(boot_time now, proto::Event event);

  node_config config;
  raft::driver raft;
  raft::leadership leadership;
  shard_map map{settings().event_history};
  coordinator planner{settings(), config.strategies};
  partition_host host{self(), config.started};
  troupe::lease lease{settings()};
  cluster_clock clock{self(), 2 * settings().lease, config.last_time_ms};
  node_facts facts;
  leader_findings findings;
  std::optional<troupe::departure> departure;
  bool is_retired = false; // no partition will start here any more
  std::vector<node_effect> effects;

private:
  std::uint64_t local_seq_ = 1;
};

} // namespace troupe
