#pragma once

#include <atomic>
#include <future>

#include <troupe/actors/member/member.hpp>
#include <troupe/cluster/backup/cut_participant.hpp>
#include <troupe/proto/backup.pb.h>
#include <troupe/runtime/store/replica_storage.hpp>

namespace troupe::backup {

/// A step has failed, and a new attempt may succeed. Other exceptions are
/// final.
struct temporary_error : std::runtime_error {
  using runtime_error::runtime_error;
};

template <class Message>
partition_key partition_in(const Message& x) {
  return {region_id{x.region()}, x.partition()};
}

/// This node's view of the cluster at one moment.
struct node_view {
  shard_map map;
  bool has_lease = false;
  ownerships owned{};

  std::string name_of(partition_key key) const;
};

/// The parts of a node that backups use, behind blocking functions.
///
/// Threads: any but the coordinator's and the links'.
struct local_node {
  member& actors;
  replica_storage& log;
  link::transport& links;
  const std::atomic<bool>& is_stopping;

  node_id id() const { return actors.plane().cfg().self; }
  replication::replication_driver& replication() const {
    return *actors.plane().replication();
  }
  node_view view() const;
  proto::CommandReply command(const proto::MapCommand& command) const;
  /// A reply that names the state types of this node's entities.
  proto::StorageReply state_types(const shard_map& map) const;
  /// Waits until all earlier log records are on disk.
  void sync() const;

  /// Polls the condition. Returns false after the timeout.
  bool wait_until(boot_time timeout, const std::function<bool()>& holds) const;

  template <class T>
  T await(std::future<T> result, boot_time timeout,
          const std::string& subject) const {
    constexpr std::chrono::milliseconds period{20};
    for (; result.wait_for(period) == std::future_status::timeout;
         timeout -= period)
      if (is_stopping || timeout <= period)
        throw temporary_error{subject + " has not answered"};
    return result.get();
  }
};

} // namespace troupe::backup
