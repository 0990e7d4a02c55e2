#pragma once

#include <troupe/runtime/management/fields.hpp>

/// Messages about nodes. A node is given by its name, which is empty for none.
namespace troupe::management {

/// The part of a node in the coordinator group.
enum class member_kind { none, voter, learner };

enum class node_state {
  joining,
  up,
  draining,
  restarting,
  suspected,
  down,
  left,
  stopped, // gracefully, and still a member
  drained, // it runs, and owns nothing
};

inline constexpr std::string_view node_state_names[] = {
    "joining", "up",   "draining", "restarting", "suspected",
    "down",    "left", "stopped",  "drained"};

inline std::string_view to_string(node_state x) {
  return node_state_names[static_cast<int>(x)];
}

inline std::string_view to_string(member_kind x) {
  constexpr std::string_view all[] = {"", "voter", "learner"};
  return all[static_cast<int>(x)];
}

inline bool runs(node_state x) {
  return x == node_state::up || x == node_state::draining
         || x == node_state::drained;
}

/// How current a node's view of the cluster is.
struct view_age {
  TROUPE_MESSAGE(view_age, "ViewAge");
  TROUPE_FIELD(bool, quorum){true};     // it has a lease and knows the leader
  TROUPE_FIELD(std::int64_t, age_ms){}; // since a majority confirmed it
  TROUPE_FIELD(bool, has_map, .if_default = omit){true};
};

/// Since the node started: accepted = settled + unknown + under_way.
struct message_counts {
  TROUPE_MESSAGE(message_counts, "MessageCounts");
  TROUPE_FIELD(std::uint64_t, accepted){}; // by this node's routers
  TROUPE_FIELD(std::uint64_t, settled){};  // processed anywhere, or dropped
  TROUPE_FIELD(std::uint64_t, unknown){};  // lost with their owner
  TROUPE_FIELD(std::uint64_t, under_way){};
  TROUPE_FIELD(std::uint64_t, delivered){}; // into this node's mailboxes
  TROUPE_FIELD(std::uint64_t, processed){};
  TROUPE_FIELD(std::uint64_t, answered){};
  TROUPE_FIELD(std::uint64_t, sent){};     // to other nodes
  TROUPE_FIELD(std::uint64_t, returned){}; // by them
  TROUPE_FIELD(std::uint64_t, held){};
  TROUPE_FIELD(std::uint64_t, held_bytes){};
  TROUPE_FIELD(by_name<std::uint64_t>, dropped){}; // by reason
};

/// A region that runs on this node without a lease.
struct degraded_row {
  TROUPE_MESSAGE(degraded_row, "Degraded");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, level){}; // notice, warning or critical
  TROUPE_FIELD(double, seconds){};
};

struct own_node {
  TROUPE_MESSAGE(own_node, "OwnNode");
  TROUPE_FIELD(node_id, id){};
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(troupe::incarnation, incarnation){};
  TROUPE_FIELD(std::string, address){}; // of the links
  TROUPE_FIELD(std::string, http){};
  TROUPE_FIELD(std::string, role){}; // in the coordinator group
  TROUPE_FIELD(node_state, state, .key = "status"){};
  TROUPE_FIELD(names, roles){};
  TROUPE_FIELD(by_name<std::string>, labels){};
  TROUPE_FIELD(double, weight){1};
  TROUPE_FIELD(double, uptime_s){};
};

struct node_status {
  TROUPE_MESSAGE(node_status, "Status");
  TROUPE_FIELD(std::string, cluster_id){};
  TROUPE_FIELD(std::string, leader, .if_default = null){};
  TROUPE_FIELD(std::uint64_t, term){};
  TROUPE_FIELD(std::uint64_t, map_version){};
  TROUPE_FIELD(std::uint32_t, map_level){};
  TROUPE_FIELD(std::uint32_t, map_level_newest){}; // of this release
  TROUPE_FIELD(bool, quorum){};
  TROUPE_FIELD(names, voters){};
  TROUPE_FIELD(names, learners){};
  TROUPE_FIELD(double, lease_ms){};     // remaining
  TROUPE_FIELD(std::string, version){}; // of troupe
  TROUPE_FIELD(own_node, node){};
  TROUPE_FIELD(message_counts, messages){};
  TROUPE_FIELD(std::vector<degraded_row>, degraded){};
  TROUPE_FIELD(std::int64_t, age_ms){};
  TROUPE_FIELD(bool, has_map, .if_default = omit){true};
};

/// Partitions of a region that a node has recently failed to start.
struct failed_starts_row {
  TROUPE_MESSAGE(failed_starts_row, "FailedStarts");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::size_t, partitions){};
  TROUPE_FIELD(std::string, failure){}; // the last one
  bool others_start = false;            // a later start has succeeded there
  bool was_unreadable = false;
};

struct node_row {
  TROUPE_MESSAGE(node_row, "Node");
  TROUPE_FIELD(node_id, id){};
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(troupe::incarnation, incarnation){};
  TROUPE_FIELD(std::string, address){};
  TROUPE_FIELD(std::string, http){};
  TROUPE_FIELD(names, roles){};
  TROUPE_FIELD(by_name<std::string>, labels){};
  TROUPE_FIELD(double, weight){1};
  TROUPE_FIELD(node_state, state, .key = "status"){};
  TROUPE_FIELD(member_kind, member, .if_default = null){};
  TROUPE_FIELD(by_name<std::uint32_t>, partitions){}; // by region
  TROUPE_FIELD(std::string, version){};
  TROUPE_FIELD(std::uint32_t, release, .if_default = omit){}; // of the program
  TROUPE_FIELD(bool, reserved){};
  TROUPE_FIELD(std::vector<failed_starts_row>, failed_starts,
               .if_default = omit){};
  bool is_to_vote = false; // a learner, while there are too few voters
  bool is_full = false;    // its disk
};

struct node_list {
  TROUPE_MESSAGE(node_list, "NodeList");
  TROUPE_FIELD(std::vector<node_row>, nodes){};
  TROUPE_FIELD(view_age, age, .is_inline = true){};
};

/// A command for a node is committed, and continues by itself.
struct node_command_accepted {
  TROUPE_MESSAGE(node_command_accepted, "NodeCommand");
  TROUPE_FIELD(std::string, node){};
  TROUPE_FIELD(node_state, state, .key = "status"){};
  TROUPE_FIELD(std::uint32_t, partitions){}; // still owned
  // Of a forgotten node: the saved states and last replicas on its disk.
  TROUPE_FIELD(std::uint32_t, begin_empty, .if_default = omit){};
  TROUPE_FIELD(std::uint32_t, last_copies, .if_default = omit){};
};

struct setting_row {
  TROUPE_MESSAGE(setting_row, "Setting");
  TROUPE_FIELD(std::string, name){};
  TROUPE_FIELD(std::string, value){};
  TROUPE_FIELD(std::string, unit){};
  TROUPE_FIELD(std::string, default_value, .key = "default"){};
  TROUPE_FIELD(std::string, description){};
  TROUPE_FIELD(std::string, applies, .if_default = null){};
  TROUPE_FIELD(std::string, from, .if_default = null){}; // "node.toml:14"
  TROUPE_FIELD(std::string, next, .if_default = null){}; // after a restart
};

struct setting_list {
  TROUPE_MESSAGE(setting_list, "SettingList");
  TROUPE_FIELD(std::vector<setting_row>, settings){};
};

struct options_reloaded {
  TROUPE_MESSAGE(options_reloaded, "Reloaded");
  TROUPE_FIELD(std::string, node){};
  TROUPE_FIELD(names, taken){};
  TROUPE_FIELD(names, waiting){}; // for a restart
};

struct upgrade_finished {
  TROUPE_MESSAGE(upgrade_finished, "UpgradeFinished");
  TROUPE_FIELD(std::uint64_t, map_version){};
};

} // namespace troupe::management
