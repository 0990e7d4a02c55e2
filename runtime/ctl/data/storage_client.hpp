#pragma once

#include <atomic>
#include <set>

#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/proto/backup.pb.h>
#include <troupe/runtime/ctl/client/session.hpp>

namespace troupe::ctl {

/// A node has refused a step, and may accept a later attempt.
struct temporary_failure : failure {};

/// Sends the steps of one backup, restore or compaction through any node.
///
/// Errors: throws `failure`, with the given hint.
class storage_client {
public:
  using step = proto::StorageRequest;

  storage_client(session& with, std::string hint);

  /// Without a node, the step runs on the node that troupectl talks to.
  proto::StorageReply ask(step::Step next, node_id node = {},
                          proto::StorageRequest request = {});
  /// Returns the command's map version, once `map` has reached it.
  std::uint64_t command(const proto::MapCommand& command);
  /// Reads the map until the condition holds.
  void wait_for(const std::string& subject, const std::function<bool()>& holds);

  /// Runs `work` for all these nodes at once, each with its own connection, and
  /// calls `report` every second. After a failure, all further steps fail.
  void for_each_node(const std::set<node_id>& nodes,
                     const std::function<void(storage_client&, node_id)>& work,
                     const std::function<void()>& report);

  /// From the last reply that had one.
  const shard_map& map() const { return map_; }
  std::vector<node_id> running_nodes() const;

private:
  session::milliseconds timeout_of(step::Step next) const;

  session& with_;
  std::string hint_;
  std::uint64_t session_;
  shard_map map_{0};
  const std::atomic<bool>* is_cancelled_ = nullptr;
};

/// The node does not know the caller, or the caller lacks a role.
bool is_denied(const failure& error);

} // namespace troupe::ctl
