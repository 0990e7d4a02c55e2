#pragma once

#include <troupe/cluster/node/map_applier.hpp>
#include <troupe/cluster/node/status_reporter.hpp>
#include <troupe/proto/raft.pb.h>

namespace troupe {

/// What a node finds when it starts: its log, and the map of its snapshot.
struct node_recovered {
  raft::recovered log;
  std::shared_ptr<const std::string> snapshot; // proto::MapSnapshot, or null
};

/// All that one node decides about the cluster, without any I/O: its member of
/// the coordinator group, its copy of the map, the leader's planning when it
/// leads, its lease, and its partitions. This class keeps time, drives Raft,
/// and passes each input to the part that is responsible for it.
///
/// View:       one node; owned by its coordinator actor or by a simulation.
/// In:         ticks, frames from other nodes, what became of effects, what
///             partition actors did, commands of users.
/// Out:        effects, to be performed in order.
/// Invariants: [INV-NODE-1..6] in cluster/README.md.
/// Errors:     malformed frames are counted and ignored.
/// Threads:    none of its own; one at a time.
class node_core {
public:
  node_core(node_config config, node_recovered disk, boot_time now);
  node_core(const node_core&) = delete; // its parts refer to each other

  // -- time and the network ---------------------------------------------------

  /// Each `settings.tick`, or as late as `rest` allows. `time_ms` is this
  /// node's wall clock.
  void tick(boot_time now, std::uint64_t time_ms);
  /// How far away the next tick may be, from now on. Asked again after
  /// everything that comes in: there may be something to do sooner.
  boot_time rest(boot_time now);
  /// What was called last, with what came of it, kept the thread for so long.
  void took(boot_time time) {
    node_.planner.took(time, applier_.take_published());
  }
  void receive(boot_time now, node_id from, frame_kind kind,
               std::string_view bytes);
  /// At the leader, with each tick, for the suspected nodes whose machines
  /// still acknowledge packets.
  void acknowledges(boot_time now, node_id node) {
    node_.planner.acknowledges(node, now);
  }
  /// A partition here waits for a replica that cannot be dropped. Call it each
  /// second while that lasts.
  void waits_for_disk(boot_time now, partition_key key, node_id replica) {
    replicas_.waits_for_disk(now, key, replica);
  }
  /// It waits for entries that this node cannot read.
  void cannot_read(boot_time now, partition_key key,
                   const std::vector<node_id>& successors,
                   const std::set<node_id>& damaged) {
    if (replicas_.cannot_read(key, successors, damaged))
      pump(now);
  }
  /// The replica has events that this start lacks, and should start instead.
  void gives_way(boot_time now, partition_key key, epoch at, node_id replica);
  /// The session with a node ended: what was not acknowledged is lost. Streams
  /// over it are the caller's to end.
  void session_ended(boot_time now, node_id with);
  void reachable(node_id peer) { replicas_.reachable(peer); }
  void unreachable(node_id peer) {
    replicas_.unreachable(peer);
    node_.raft.unreachable(peer);
  }

  // -- what became of effects -------------------------------------------------

  void persisted(boot_time now, std::uint64_t batch);
  void snapshot_saved(log_index at) { snapshots_.snapshot_saved(at); }
  /// There was no room for it, or no use.
  void snapshot_failed() { snapshots_.snapshot_failed(); }
  void snapshot_stored(boot_time now, log_index at);
  /// There was no room for it: it is taken again in a while.
  void snapshot_refused(boot_time now, log_index at) {
    snapshots_.refused(now, at);
  }
  void actor_started(boot_time now, partition_key key, epoch at);
  void actor_prepared(boot_time now, partition_key key, log_index version,
                      std::string busy_with);
  void actor_stopped(boot_time now, partition_key key, epoch at,
                     std::optional<partition_state> state);
  void actor_failed(boot_time now, partition_key key, epoch at,
                    const std::string& why);
  /// This node's program has no such region any more.
  void actor_unknown(boot_time now, partition_key key, epoch at);
  void actor_unsaved(boot_time now, partition_key key, epoch at);
  void actor_waits(boot_time now, partition_key key) {
    node_.host.waits(now, key);
  }
  void actor_continues(boot_time now, partition_key key, epoch from, epoch at);
  void state_kept(boot_time now, partition_key key, epoch at);
  /// There was no room for it: it is in memory alone.
  void state_refused(boot_time now, partition_key key, epoch at);
  /// An earlier start left it on the disk.
  void state_found(partition_key key, epoch at);
  /// Instead of what `read_from_disk` asks for: an actor here that is to start
  /// with it has it already. False: it is to be read all the same.
  bool state_ready(boot_time now, partition_key key, epoch at);
  /// It had not all: its start, of this epoch, asks the disk.
  void state_unready(boot_time now, partition_key key, epoch at);
  /// What `read_from_disk` found.
  void state_read(boot_time now, partition_key key, epoch at,
                  state_on_disk found);

  // -- users ------------------------------------------------------------------

  /// This node knows the region, and hosts it or only sends to it. Said to the
  /// leader from the next tick on, until the map has it.
  void announce(region_settings settings, bool hosts,
                durability_choice choice = durability_choice::stated) {
    announcer_.announce(std::move(settings), hosts, choice);
  }
  /// For a departure that the map does not follow: saves the in-memory states.
  void save_at_once();
  /// Those of its regions that the map lacks, or lacks this host of.
  std::vector<std::string> unannounced() const {
    return announcer_.unannounced();
  }
  /// Asks the leader; the answer is a `command_done` with this id.
  std::uint64_t command(boot_time now, proto::CommandRequest request);
  /// The same, with the next tick.
  std::uint64_t ask(boot_time now, proto::CommandRequest request) {
    return commands_.ask(now, std::move(request));
  }
  /// It is not sent again, and its answer goes to nobody.
  void withdraw(std::uint64_t command) { commands_.withdraw(command); }
  /// The process is to end in order. Each step that concerns it is `departing`.
  void depart(departure::goal goal) { node_.departure.emplace(goal); }
  /// After `serves_nobody`.
  void clients_gone() { node_.departure->clients_gone(); }
  /// Hands leadership to another voter, if this node leads.
  bool hand_over() { return leader_.hand_over(); }
  /// The process is about to end: if no partition runs here, none will start
  /// any more, and the leader need not wait for the end of the lease.
  void retire(boot_time now);

  /// Other settings, as far as they can change while it runs.
  void adjust(const cluster_settings& next) {
    node_.config.settings = adjusted(node_.settings(), next);
    node_.planner.adjust(next);
  }

  std::vector<node_effect> take();

  // -- what it knows ----------------------------------------------------------

  const shard_map& map() const { return node_.map; }
  const coordinator& planner() const { return node_.planner; }
  node_facts& facts() { return node_.facts; }
  const node_facts& facts() const { return node_.facts; }
  const leader_findings& findings() const { return node_.findings; }
  /// Durable partitions without an owner for so long, of which no in-sync
  /// replica is up or this one lacks the last epoch; at most
  /// `heartbeat_facts_max`.
  std::vector<partition_key> stranded(boot_time now, boot_time since) const {
    return replicas_.stranded(now, since);
  }
  const raft::leadership& leadership() const { return node_.leadership; }
  const raft::configuration& members() const { return node_.members(); }
  const partition_host& host() const { return node_.host; }
  const cluster_clock& clock() const { return node_.clock; }
  boot_time started_at() const { return started_at_; }
  /// It stood still a moment ago: answers of others may wait to be read.
  bool has_just_woken(boot_time now) const {
    return woke_at_ && now - *woke_at_ <= long_pause();
  }
  boot_time lease_end() const { return node_.lease.end(); }
  /// States on their way to the disk.
  std::size_t states_open() const { return states_.open(); }
  /// States that found no room there, so far.
  std::size_t states_refused() const { return states_.refused(); }
  /// Since when partitions run here without a lease, as their regions wish;
  /// zero: none does.
  boot_time degraded_since() const { return partitions_.degraded_since(); }
  log_index applied() const { return node_.applied(); }
  const node_config& config() const { return node_.config; }
  /// The map holds this node, up, in its present incarnation.
  bool joined() const { return node_.joined(); }
  /// Others know that member: a node that is not up may have to ask it.
  void hears_of(node_id id) { announcer_.hears_of(id); }
  /// The partition waits for what was saved at this epoch, and an earlier start
  /// of this node may have it on the disk. Zero: it need not be looked for.
  epoch sought_on_disk(partition_key key) const;
  std::uint64_t malformed() const { return malformed_; }
  const raft::core& raft() const { return node_.raft; }

private:
  /// What the leader has to look at: all that it decides, or raft's alone.
  enum class due { decisions, raft };
  void pump(boot_time now, due what = due::decisions);
  void count_ticks(boot_time now);
  void notice_pause(boot_time now);
  boot_time long_pause() const { return 4 * node_.settings().heartbeat; }
  bool is_quiet(boot_time now) const;
  bool drain_raft(boot_time now);
  void lead(boot_time now, const raft::leadership& next);
  due dispatch(boot_time now, node_id from, frame_kind kind,
               std::string_view bytes);
  bool on(boot_time now, node_id from, const proto::RaftMessage& m);
  void on(boot_time now, const proto::CommandReply& reply);

  node_context node_;
  const boot_time started_at_;
  // Each part uses only earlier ones.
  state_exchange states_{node_};
  map_snapshots snapshots_{node_};
  partition_watch partitions_{node_};
  replica_watch replicas_{node_};
  leader_role leader_{node_};
  status_reporter reporter_{node_, leader_, replicas_};
  command_client commands_{node_, leader_, started_at_};
  announcer announcer_{node_, commands_};
  map_applier applier_{node_,   leader_,    announcer_,
                       states_, snapshots_, partitions_};

  std::optional<boot_time> woke_at_; // from its last long pause
  boot_time counted_ = started_at_;  // raft's ticks, up to here
  boot_time next_tick_ = started_at_ + node_.settings().tick;
  bool beat_ = false;       // the leader's, since its last tick
  boot_time keep_again_{0}; // states for which there was no room
  /// A snapshot that is not durable yet; a later one may arrive meanwhile.
  std::shared_ptr<const std::string> installing_;
  std::uint64_t malformed_ = 0;
};

} // namespace troupe
