#pragma once

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/trace/trace_context.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

// What a node tells over HTTP, as plain values. Nodes are named by their names
// everywhere; an empty name is "none".
namespace troupe::http {

/// Of the coordinator group; none: it left.
enum class member_kind { none, voter, learner };

enum class node_state {
  joining,
  up,
  draining,
  restarting,
  suspected,
  down,
  left,
  stopped, // in order, and still a member
  drained, // it runs, and owns nothing
};

enum class partition_stage { unassigned, starting, running, pausing };

/// What became of messages, since the node started. Once nothing is under way,
/// accepted = settled + unknown.
struct message_counts {
  std::uint64_t accepted = 0;  // by routers here
  std::uint64_t settled = 0;   // of them: processed anywhere, or dropped
  std::uint64_t unknown = 0;   // of them: lost with their owner
  std::uint64_t delivered = 0; // into mailboxes here, whoever took them
  std::uint64_t processed = 0; // here
  std::uint64_t answered = 0;  // by partitions here
  std::uint64_t sent = 0;      // to other nodes
  std::uint64_t returned = 0;  // given back by them
  std::uint64_t held = 0;      // now
  std::uint64_t held_bytes = 0;
  std::map<std::string, std::uint64_t> dropped; // here, by reason, if any

  /// Neither settled nor unknown yet.
  std::uint64_t under_way() const {
    auto known = settled + unknown;
    return accepted > known ? accepted - known : 0;
  }
};

/// A region that runs on here without a lease.
struct degraded_row {
  std::string region;
  std::string level; // notice; warning after 10 s; critical after a minute
  double seconds = 0;
};

/// The node that answers, and the cluster as it sees it.
struct node_status {
  std::string cluster_id;
  std::string leader; // empty: none known
  std::uint64_t term = 0;
  std::uint64_t map_version = 0;      // raft index that the map stands at
  std::uint32_t map_level = 0;        // what the map may hold
  std::uint32_t map_level_newest = 0; // that this release reads
  node_id id;
  std::string name;
  troupe::incarnation incarnation;
  std::string address; // of the links
  std::string http;    // of this interface
  std::string role;    // leader, follower, candidate, learner
  node_state state = node_state::joining;
  std::vector<std::string> roles; // what regions choose hosts by
  std::map<std::string, std::string> labels;
  double weight = 1;
  std::vector<std::string> voters;
  std::vector<std::string> learners;
  bool quorum = false; // a leader with a quorum was heard within the lease
  double lease_ms = 0; // left of this node's lease, zero: none
  double uptime_s = 0; // since the node started
  std::string version; // of troupe
  message_counts messages;
  std::vector<degraded_row> degraded; // by region
};

/// Partitions of a region that a node's process has lately failed to start.
struct failed_starts_row {
  std::string region;
  std::size_t partitions = 0;
  std::string failure;       // the last one
  bool others_start = false; // one has there, after that
};

struct node_row {
  node_id id;
  std::string name;
  troupe::incarnation incarnation;
  std::string address;
  std::string http;
  std::vector<std::string> roles;
  std::map<std::string, std::string> labels;
  double weight = 1;
  node_state state = node_state::joining;
  member_kind member = member_kind::none;
  std::map<std::string, std::uint32_t> partitions; // owned, by region
  std::string version;                             // of troupe
  bool reserved = false;   // for partitions that want one of its labels
  bool is_to_vote = false; // a learner, and the voters are too few
  std::vector<failed_starts_row> failed_starts = {};
  bool is_full = false; // its disk
};

struct region_settings {
  std::uint32_t partitions = 0;
  std::string strategy;
  std::vector<std::string> roles; // a host has all of them; empty: any node
  bool keep_running = false;
  std::string overrun = "wait"; // wait, fence or exit
  std::map<std::string, std::string> strategy_options = {};
  std::string durability = "none";               // or replicated
  std::map<std::string, std::string> wants = {}; // labels, by "10-63"
  std::string spill = "60s";                     // or never
  std::uint32_t copies_min = 2;
  std::optional<std::uint32_t> grows_to = {}; // only if it has entities
};

struct region_row {
  std::string region;
  region_settings settings;
  std::uint32_t unassigned = 0; // partitions in each stage
  std::uint32_t starting = 0;
  std::uint32_t running = 0;
  std::uint32_t pausing = 0;
  std::uint32_t parked = 0; // of those without an owner
  std::uint32_t unmet = 0;  // without a node that has what they want
  bool other_keys = false;  // some host names other keys than most
  bool has_crashes = false; // or suspended partitions
};

struct partition_row {
  partition_id partition = 0;
  std::string owner; // empty: unassigned
  troupe::epoch epoch;
  partition_stage stage = partition_stage::unassigned;
  std::string next = {}; // the owner to be, while pausing
  std::uint32_t weight = 1;
  bool quarantined = false;  // failed to start too often
  std::string failure = {};  // of its last start; empty: none since it ran
  std::string state_on = {}; // quarantined, parked, or durable and without
                             // an owner: the node that keeps its state
  std::vector<std::string> keepers = {}; // durable: whose disks have it
  std::string learner = {};              // durable: whose disk gets it now
  std::string wants = {};                // the label that its node should have
  std::string unmet = {}; // why its node has not; empty: it has, or soon will
  bool parked = false;    // so it waits
  std::vector<std::string> keepers_left = {}; // those that are no members now
  std::string suspension = {}; // the reason; empty: not suspended
  std::string blocked = {};    // the crash of a message that is now blocked
};

struct region_view {
  std::string region;
  std::uint64_t version = 0; // of the settings: raft index of their last change
  region_settings settings;
  std::vector<std::string> hosts;           // nodes that can run its partitions
  std::vector<partition_row> partitions;    // by partition, ascending
  std::vector<std::string> other_keys = {}; // hosts that name other ones
  /// Of entities that are growing: the partitions that have their keys, and the
  /// number that was requested.
  std::uint32_t split_so_far = 0;
  std::uint32_t split_target = 0;
};

struct setting_row {
  std::string name;
  std::string value;
  std::string unit; // empty: none
  std::string default_value;
  std::string description;
  std::string applies = {}; // at once; restart: of the node; cluster: of all
  std::string from = {};    // who said so: "node.toml:14"
  std::string next = {};    // after a restart, if not the same
};

/// Something that is wrong, and what to do.
struct problem {
  bool urgent = false; // something does not work; else: less is in reserve
  std::string what;
  std::string step;
  bool remark = false; // all works as it was set up, which may not be meant
  /// The part of `what` that needs the role `data` for this region.
  std::string quote = {};
  std::string quoted_region = {};
};

/// A partition whose handler does not return.
struct hanging_row {
  std::string region;
  partition_id partition = 0;
  std::chrono::milliseconds lasted{0};
  bool is_constructor = false;
};

struct health {
  bool live = true;   // false: broken, to be restarted
  bool ready = false; // holds the map and has seen a quorum
  std::string reason; // why not
  /// False: it knows no region and no other node yet.
  bool has_map = true;
  /// A leader with a majority was heard within the lease. And how long ago:
  /// what the node knows of the cluster is that old.
  bool quorum = true;
  std::chrono::milliseconds age{0};
  bool never_heard = false; // since it started, which was that long ago
  bool little_room = false; // on its disk
  std::string step = {};    // that would make it ready; empty: none is known
  std::vector<problem> own = {}; // more that is wrong with this node
  /// Regions of its program that the map does not have for it yet.
  std::vector<std::string> unannounced = {};
  bool is_stopping = false;
};

/// Which partition a message is for.
using target = std::variant<partition_id, std::string>; // the other is a key

struct suspend_request {
  std::string region;
  partition_id partition = 0;
  bool resume = false;
};

struct ping_request {
  std::string region;
  http::target target;
  std::chrono::milliseconds timeout{0};
};

struct ping_reply {
  partition_id partition = 0;
  std::string node; // that answered: the owner
  troupe::epoch epoch;
  std::uint32_t hops = 0;
  std::vector<std::string> path; // nodes passed, the asked one first
};

enum class send_mode { ask, tell };

struct send_request {
  std::string region;
  http::target target;
  std::string type;    // full protobuf name, known to be linked in
  std::string payload; // serialised, parsed before: well formed
  send_mode mode = send_mode::ask;
  std::chrono::milliseconds timeout{0};
  std::string idempotency_key = {}; // for entities; empty: none
  std::string caller = {};          // the scope of that key
  trace_context trace = {};
};

/// With `tell`: type and payload are empty, and so may node and path be.
struct send_reply {
  std::string type; // full protobuf name; empty: an empty answer
  std::string payload;
  std::string node;
  partition_id partition = 0;
  troupe::epoch epoch; // zero: not known
  std::vector<std::string> path;
  std::string detail = {}; // why there is no payload, though an answer came
};

struct planned_move {
  std::string region;
  partition_id partition = 0;
  std::string from; // empty: unassigned until now
  std::string to;
  std::string reason = {}; // of a move that evens out measured load
};

/// Of a node, a partition or a key.
struct load_row {
  std::string node;
  std::string region;
  partition_id partition = 0;
  std::string key;
  double calls_per_second = 0;
  double busy = 0; // seconds in handlers, per second
  std::uint64_t stored_bytes = 0;
};

struct load_view {
  std::vector<load_row> nodes;
  std::vector<load_row> partitions;
  std::vector<load_row> keys;
};

struct plan_view {
  std::uint64_t map_version = 0; // that it was made for
  std::vector<planned_move> moves;
  std::string waiting_for; // why it would not start now; empty: it would
};

struct move_request {
  std::string region;
  partition_id partition = 0;
  std::string to;
  bool empty = false; // without its state, which a quarantined one may have
  bool accept_loss = false; // durable: from an older copy, if no keeper is up
};

/// A move that is committed and goes on by itself.
struct move_accepted {
  planned_move move;
  troupe::epoch epoch; // that the partition leaves
};

/// A region's settings over what its programs say. What is zero or empty stays
/// as it is.
struct region_change {
  std::string region;
  std::uint64_t if_version = 0; // of the region that it is meant for; 0: any
  std::uint32_t partitions = 0;
  std::map<partition_id, std::uint32_t> weights;
  std::string strategy;
  std::map<std::string, std::string> strategy_options;
  bool force = false; // though keys leave the partitions with their state
  std::optional<std::vector<std::string>> roles = {};
  std::optional<bool> keep_running = {};
  std::string overrun = {};
  bool dry_run = false; // only to be told what would come of it
  std::optional<std::map<std::string, std::string>> wants = {};
  std::string spill = {};
  std::uint32_t copies_min = 0;
  std::optional<std::uint32_t> grows_to = {};
};

struct region_changed {
  std::string region;
  std::uint64_t map_version = 0; // that has it
};

/// What would come of a change of a region.
struct region_trial {
  std::string region;
  std::string change; // in words; empty: all of it holds already
  plan_view plan;
};

/// The map may hold what the newest release of its nodes can.
struct upgrade_finished {
  std::uint64_t map_version = 0; // from here on
};

/// A drain, its end, or a restart that is committed and goes on by itself.
struct node_command_accepted {
  std::string node;
  node_state state = node_state::up;
  std::uint32_t partitions = 0;  // still owned
  std::uint32_t begin_empty = 0; // forget: their state waited on its disk
  std::uint32_t last_copies = 0; // forget: on no disk that stays
};

/// What came of reading a node's options again; options by their names.
struct options_reloaded {
  std::string node;
  std::vector<std::string> taken;
  std::vector<std::string> waiting; // for a restart
};

/// Which of a node's two sequences of events.
enum class event_sequence { cluster, local };

/// One event. What does not apply is empty, zero or absent.
struct event_row {
  std::uint64_t seq = 0;
  std::string kind;         // past tense: partition_paused, node_joined, ...
  std::int64_t time_ms = 0; // wall clock, since 1970
  std::string region;
  std::optional<partition_id> partition;
  troupe::epoch epoch;
  std::string node;
  std::string from;
  std::string to;
  std::string cause;
  std::optional<double> duration_ms; // of what ended
  std::optional<double> move_ms;     // of the whole move that ended
  std::string detail;
  std::vector<std::pair<std::string, std::string>> more; // further fields

  void hide_data() {
    if (kind == "dead_letter")
      detail = "(hidden)";
    else if (kind == "partition_failed" || kind == "quarantined")
      cause = "see the node's log";
  }
};

/// Numbers that are gone, both included.
struct event_gap {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  bool anew = false; // numbers began at 1 again: nobody knows how many are gone
};

/// What follows a number: a gap, or events without a gap between them, or
/// nothing yet.
struct event_page {
  std::optional<event_gap> gap; // comes before the events
  std::vector<event_row> events;
};

} // namespace troupe::http
