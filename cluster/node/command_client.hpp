#pragma once

#include <troupe/cluster/node/leader_role.hpp>

namespace troupe {

/// This node's commands to the leader, from their submission to their reply.
class command_client {
public:
  command_client(node_context& node, leader_role& leader, boot_time now)
      : node_(node), leader_(leader), unled_since_(now) {}

  std::uint64_t next_id() { return next_command_++; }
  /// It leaves with the next `send_commands`.
  std::uint64_t ask(boot_time now, proto::CommandRequest request);
  /// An announcement has no `command_done`: the announcer repeats it instead.
  void announce(boot_time now, proto::CommandRequest request) {
    commands_[ask(now, std::move(request))].own = true;
  }
  void withdraw(std::uint64_t id) { commands_.erase(id); }
  void withdraw_announcements() {
    std::erase_if(commands_, [](auto& kv) { return kv.second.own; });
  }
  bool awaits(std::uint64_t id) const { return commands_.contains(id); }
  bool is_idle() const { return commands_.empty(); }

  void send_commands(boot_time now);
  void expire_commands(boot_time now);
  /// For a reply that it `awaits`. Returns the command if it was an
  /// announcement.
  std::optional<proto::MapCommand> finish(const proto::CommandReply& reply);
  void leader_changed(boot_time now) { unled_since_ = now; }
  void session_ended(boot_time now, node_id with);

private:
  struct waiting_command {
    proto::CommandRequest request;
    boot_time deadline;
    node_id sent_to;
    bool own = false; // an announcement
  };

  node_context& node_;
  leader_role& leader_;
  std::map<std::uint64_t, waiting_command> commands_;
  std::uint64_t next_command_ = node_.config.boot_id | 1;
  boot_time unled_since_; // if it knows no leader
};

} // namespace troupe
