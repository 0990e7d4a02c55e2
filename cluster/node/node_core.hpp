#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/coordinator/coordinator.hpp>
#include <troupe/cluster/coordinator/lease.hpp>
#include <troupe/cluster/coordinator/named_keys.hpp>
#include <troupe/cluster/coordinator/still_logs.hpp>
#include <troupe/cluster/coordinator/voter_plan.hpp>
#include <troupe/cluster/handoff/partition_host.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/cluster/node/cluster_clock.hpp>
#include <troupe/cluster/node/effects.hpp>
#include <troupe/cluster/node/snapshot_transfer.hpp>
#include <troupe/cluster/node/state_transfer.hpp>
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
};

/// What a node finds when it starts: its log, and the map of its snapshot.
struct node_recovered {
  raft::recovered log;
  std::shared_ptr<const std::string> snapshot; // proto::MapSnapshot, or null
};

/// All that one node decides about the cluster, without any I/O: its member of
/// the coordinator group, its copy of the map, the leader's planning when it
/// leads, its lease, and its partitions.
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

  // -- time and the network ---------------------------------------------------

  /// Each `settings.tick`, or as late as `rest` allows. `time_ms` is this
  /// node's wall clock.
  void tick(boot_time now, std::uint64_t time_ms);
  /// How far away the next tick may be, from now on. Asked again after
  /// everything that comes in: there may be something to do sooner.
  boot_time rest(boot_time now);
  /// What was called last, with what came of it, kept the thread for so long.
  void took(boot_time time) {
    coordinator_.took(time, std::exchange(published_, 0));
  }
  void receive(boot_time now, node_id from, frame_kind kind,
               std::string_view bytes);
  /// Nodes that the leader misses. At the leader, said with each tick for those
  /// of them whose machines acknowledge what they are sent: `acknowledges`.
  const std::vector<node_id>& missed() const { return missed_; }
  void acknowledges(boot_time now, node_id node) {
    coordinator_.acknowledges(node, now);
  }
  /// Answers of a partition here, or its start or stop, wait for a keeper that
  /// cannot be given up. Said each second for as long as that is so.
  void waits_for_disk(boot_time now, partition_key key, node_id keeper);
  /// They wait for rows that this node cannot read. As in `keep::finding`.
  void cannot_read(boot_time now, partition_key key,
                   const std::vector<node_id>& heirs,
                   const std::set<node_id>& damaged);
  /// The keeper has events that the start at this epoch lacks: it is to start
  /// instead.
  void gives_way(boot_time now, partition_key key, epoch at, node_id keeper);
  /// What this node's program names, for the leader.
  void names_keys(named_keys::fingerprints keys) { keys_ = std::move(keys); }
  /// The same: it has standbys of what it keeps of this region.
  void stands_by(region_id region) { standbys_.insert(region); }
  /// The same: partitions that are not to move here before their standbys have
  /// loaded them.
  void loads(std::vector<partition_key> keys) { loading_ = std::move(keys); }
  const std::vector<partition_key>& loading() const { return loading_; }
  /// Whether it is getting a state that it lacks: moves here wait for that.
  void copies(bool does) { copies_ = does; }
  /// Whether it is rebuilding its entity store: other nodes are preferred.
  void repairs(bool does) { repairs_ = does; }
  /// In bytes; a limit of 0 is none. Call it before `actor_started` too.
  void uses_memory(std::uint64_t used, std::uint64_t limit) {
    memory_ = {used, limit, 0};
  }
  const memory_use& memory() const { return memory_; }
  node_id largest_unabsorbable() const {
    return coordinator_.largest_unabsorbable(map_);
  }

  /// On its disk: it gets only copies that are needed.
  void has_little_room(bool has) { little_room_ = has; }
  /// Its durable partitions record nothing, so others are to get further ones.
  /// That holds for a while: a disk at its limit is full every other moment.
  void finds_no_room(boot_time now) {
    full_until_ = now + std::chrono::seconds{5};
  }
  /// Disks that are much slower than others, of those that keep its partitions.
  void finds_slow(const std::vector<node_id>& disks) { slow_disks_ = disks; }
  /// Durable partitions that have had no owner for so long, and of which no
  /// keeper is up, or this one lacks the last epoch; `heartbeat_facts_max` at
  /// most.
  std::vector<partition_key> stranded(boot_time now, boot_time since) const;
  /// What this node's disk has of those, for the leader.
  void has_remnants(std::vector<proto::Remnant> all) {
    remnants_ = std::move(all);
  }
  /// As in `coordinator`.
  bool starts_many(boot_time now) const {
    return coordinator_.starts_many(now);
  }
  /// Nodes whose programs name others, as the leader last said.
  const named_keys::others& other_keys() const { return other_keys_; }
  /// The same of nodes that get nothing through to others.
  const outage_set& outages() const { return outages_; }
  /// The same of those whose disks are full, in order.
  const std::vector<node_id>& full_nodes() const { return full_nodes_; }
  const long_stops& stopped() const { return coordinator_.stopped(); }
  const failed_starts& starts_that_failed() const {
    return coordinator_.starts_that_failed();
  }
  /// The session with a node ended: what was not acknowledged is lost. Streams
  /// over it are the caller's to end.
  void session_ended(boot_time now, node_id with);
  void reachable(node_id peer) { linked_.insert(peer); }
  void unreachable(node_id peer) {
    linked_.erase(peer);
    raft_.unreachable(peer);
  }

  // -- what became of effects -------------------------------------------------

  void persisted(boot_time now, std::uint64_t batch);
  void snapshot_saved(log_index at);
  /// There was no room for it, or no use.
  void snapshot_failed();
  void snapshot_stored(boot_time now, log_index at);
  /// There was no room for it: it is taken again in a while.
  void snapshot_refused(boot_time now, log_index at) {
    snapshot_receiver_.refused(at, now);
  }
  void actor_started(boot_time now, partition_key key, epoch at);
  void actor_stopped(boot_time now, partition_key key, epoch at,
                     std::optional<partition_state> state);
  void actor_failed(boot_time now, partition_key key, epoch at,
                    const std::string& why);
  /// This node's program has no such region any more.
  void actor_unknown(boot_time now, partition_key key, epoch at);
  void actor_unsaved(boot_time now, partition_key key, epoch at);
  void actor_waits(boot_time now, partition_key key) { host_.waits(now, key); }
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
  void announce(region_settings settings, bool hosts);
  /// Those of its regions that the map lacks, or lacks this host of.
  std::vector<std::string> unannounced() const;
  /// Asks the leader; the answer is a `command_done` with this id.
  std::uint64_t command(boot_time now, proto::CommandRequest request);
  /// The same, with the next tick.
  std::uint64_t ask(boot_time now, proto::CommandRequest request);
  /// It is not sent again, and its answer goes to nobody.
  void withdraw(std::uint64_t command) { commands_.erase(command); }
  /// The process is to end in order. Each step that concerns it is `departing`.
  void depart(departure::goal goal) { departure_.emplace(goal); }
  /// After `serves_nobody`.
  void clients_gone() { departure_->clients_gone(); }
  /// Hands leadership to another voter, if this node leads.
  bool hand_over();
  /// The process is about to end: if no partition runs here, none will start
  /// any more, and the leader need not wait for the end of the lease.
  void retire(boot_time now);

  /// Other settings, as far as they can change while it runs.
  void adjust(const cluster_settings& next) {
    config_.settings = adjusted(config_.settings, next);
    coordinator_.adjust(next);
  }

  std::vector<node_effect> take();

  // -- what it knows ----------------------------------------------------------

  const shard_map& map() const { return map_; }
  /// What would come of a change of a region; nothing is changed.
  region_trial try_region(boot_time now,
                          const proto::ConfigureRegion& what) const {
    return coordinator_.try_region(what, map_, now);
  }
  proto::CommandReply try_drain(boot_time now, node_id node) const {
    return coordinator_.try_drain(node, map_, now);
  }
  /// The next heartbeat carries it to the leader.
  void report_load(proto::NodeLoad load) { load_ = std::move(load); }
  const raft::leadership& leadership() const { return leadership_; }
  const raft::configuration& members() const { return raft_.given().conf; }
  const partition_host& host() const { return host_; }
  const cluster_clock& clock() const { return clock_; }
  boot_time started_at() const { return started_at_; }
  /// It stood still a moment ago: answers of others may wait to be read.
  bool has_just_woken(boot_time now) const {
    return woke_at_ && now - *woke_at_ <= long_pause();
  }
  boot_time lease_end() const { return lease_.end(); }
  /// States on their way to the disk.
  std::size_t states_open() const { return states_open_; }
  /// States that found no room there, so far.
  std::size_t states_refused() const { return states_refused_; }
  /// Since when partitions run here without a lease, as their regions wish;
  /// zero: none does.
  boot_time degraded_since() const {
    return degraded_.empty() ? boot_time{0} : degraded_.begin()->second.since;
  }
  log_index applied() const { return raft_.given().index; }
  const node_config& config() const { return config_; }
  /// The map holds this node, up, in its present incarnation.
  bool joined() const;
  /// Others know that member: a node that is not up may have to ask it.
  void hears_of(node_id id) { heard_of_.insert(id); }
  /// The partition waits for what was saved at this epoch, and an earlier start
  /// of this node may have it on the disk. Zero: it need not be looked for.
  epoch sought_on_disk(partition_key key) const;
  std::uint64_t malformed() const { return malformed_; }
  const raft::core& raft() const { return raft_; }

private:
  struct waiting_command {
    proto::CommandRequest request;
    boot_time deadline;
    node_id sent_to;
    bool own = false; // an announcement: no reply, said again
  };
  struct held_command { // until a majority has answered the round
    command_origin from;
    proto::CommandRequest request;
    std::uint64_t round;
  };
  static constexpr auto no_round = ~std::uint64_t{0}; // later than any
  struct in_flight {
    proposal what;
    raft::term term;
    log_index index;
  };

  /// What the leader has to look at: all that it decides, or raft's alone.
  enum class due { decisions, raft };
  void pump(boot_time now, due what = due::decisions);
  void count_ticks(boot_time now);
  bool is_twin(const node_record& self) const;
  void notice_pause(boot_time now);
  boot_time long_pause() const { return 4 * config_.settings.heartbeat; }
  bool is_quiet(boot_time now) const;
  void emit(node_effect effect) { effects_.push_back(std::move(effect)); }
  void send(node_id to, frame_kind kind,
            const google::protobuf::MessageLite& message);
  void send(node_id to, const std::vector<proto::State>& pieces);
  bool drain_raft(boot_time now);
  void send_raft(const raft::message& message);
  void apply(boot_time now, const std::vector<raft::entry>& entries);
  void apply_one(boot_time now, const raft::entry& entry);
  void publish(boot_time now, troupe::applied what);
  void publish_gone(const std::map<region_id, region_settings>& before);
  void publish_all(boot_time now, const std::vector<node_id>& lost);
  void forget_deleted(boot_time now);
  void begin_routing();
  void lose(boot_time now, node_id id);
  void restore(boot_time now, const raft::snapshot_meta& meta,
               std::string_view bytes);
  bool is_snapshot_due() const;
  bool map_predates_start() const;
  void take_snapshot();
  void lead(boot_time now, const raft::leadership& next);
  void tell_leader(boot_time now);
  void propose(boot_time now);
  void change_members(boot_time now);
  void take_command(boot_time now, command_origin from,
                    const proto::CommandRequest& request);
  bool release_commands(boot_time now, std::uint64_t round);
  void answer(const command_answer& one);
  void heartbeat(boot_time now);
  void add_memory(proto::Facts& facts) const;
  bool says_little() const;
  void tell_news(boot_time now);
  void echo();
  void look_at_logs(boot_time now);
  void announce_all(boot_time now);
  void knock();
  proto::CommandRequest node_up() const;
  void send_commands(boot_time now);
  void expire_commands(boot_time now);
  void perform_host();
  bool arrived(node_id from, proto::State& piece);
  bool needs_state(partition_key key, epoch saved_at) const;
  void forget_transfers();
  void watch_handlers(boot_time now);
  void watch_lease(boot_time now);
  void tell_degraded(boot_time now, region_id id, proto::EventKind kind,
                     const char* cause);
  void watch_disks(boot_time now);
  void give_up_starts_without_room(boot_time now);
  void give_up_stuck(boot_time now);
  outage_set own_outages(boot_time now);
  bool is_better_linked_elsewhere(partition_key key) const;
  void watch_stranded(boot_time now);
  void local_event(boot_time now, proto::Event event);

  void on(boot_time now, node_id from, const proto::Heartbeat& beat);
  void on(boot_time now, const proto::Echo& echo);
  void on(boot_time now, node_id from, const proto::CommandRequest& request);
  void on(boot_time now, const proto::CommandReply& reply);

  node_config config_;
  raft::driver raft_;
  shard_map map_;
  coordinator coordinator_;
  partition_host host_;
  lease lease_;
  cluster_clock clock_;
  echo_queue echoes_;
  still_logs still_;
  snapshot_sender snapshot_sender_;
  snapshot_receiver snapshot_receiver_;
  state_sender state_sender_;
  state_receiver state_receiver_;

  raft::leadership leadership_;
  bool leader_told_ = true;
  boot_time led_from_{0};       // the detector's base, when this node leads
  boot_time next_members_{0};   // look for changes of `members`
  boot_time next_hand_over_{0}; // as one voter too many
  node_id offered_to_;          // the lead, last
  struct degradation {
    boot_time since;
    std::string region;
    std::size_t alerts = 0; // given
  };
  std::map<region_id, degradation> degraded_;
  struct blockage {
    proto::Event told;
    boot_time since, last; // that it was said
  };
  std::map<std::pair<region_id, node_id>, blockage> blocked_;
  boot_time started_at_;
  boot_time unled_since_;            // if it knows no leader
  std::optional<boot_time> woke_at_; // from its last long pause
  boot_time counted_;                // raft's ticks, up to here
  boot_time next_tick_;              // when it is due
  bool beat_ = false;                // the leader's, since its last tick
  boot_time keep_again_{0};          // states for which there was no room
  std::size_t published_ = 0;        // partitions, since `took`
  std::vector<node_id> missed_;      // by the leader, when it last said
  std::set<region_id> stranded_;     // as was told
  boot_time look_at_stranded_{0};
  std::optional<proto::NodeLoad> load_;
  std::vector<proto::Remnant> remnants_;
  std::set<region_id> standbys_;
  std::vector<partition_key> loading_;
  bool copies_ = false;
  bool repairs_ = false;
  bool little_room_ = false;
  memory_use memory_;
  boot_time full_until_{0};
  std::vector<node_id> full_nodes_;
  std::vector<node_id> slow_disks_;
  named_keys::fingerprints keys_;
  boot_time handlers_watched_{0}; // last
  named_keys::others other_keys_;
  std::set<node_id> linked_;
  std::map<node_id, boot_time> unlinked_; // though they are up; since when
  outage_set outages_;
  std::size_t states_open_ = 0;
  std::size_t states_refused_ = 0;
  std::optional<departure> departure_;
  std::set<region_id> stuck_; // have held that up, at the last look
  boot_time look_at_stuck_{0};
  bool retired_ = false;
  bool routing_ = false;    // routes are told from here on
  bool looked_ = false;     // and for what the disk has of their partitions
  bool unreadable_ = false; // the log: nothing is applied any more
  struct farewell {
    boot_time until;
    owner_lost then;
  };
  std::map<node_id, farewell> farewells_; // of nodes that went in order
  log_index snapshot_at_;   // newest snapshot of our own, durable or failed
  std::size_t changes_ = 0; // of partitions, since one was begun
  bool saving_ = false;
  raft::snapshot_meta saving_meta_;
  std::shared_ptr<const std::string> saving_bytes_;
  /// Not durable yet; a later one may arrive meanwhile.
  std::shared_ptr<const std::string> installing_;
  std::optional<in_flight> proposed_;
  std::map<std::uint64_t, waiting_command> commands_;
  std::deque<held_command> held_;
  std::uint64_t next_command_;
  std::uint64_t knock_id_; // of all knocks
  struct announcement {
    region_settings settings;
    bool hosts = false;
    bool refused = false;
    bool stray = false; // not the program's: that this node does not host it
    region_id of = {};  // unless it hosts it: the region is not made again
  };
  std::map<std::string, announcement> announced_;
  mutable bool all_announced_ = false; // until nodes or regions change
  boot_time announce_at_{0};
  boot_time level_refused_{0}; // since when durable regions wait for it
  std::set<node_id> heard_of_; // until it is up
  node_id knocked_;            // last
  node_id knock_at_;           // somebody named it as the leader
  std::uint64_t local_seq_ = 1;
  std::uint64_t malformed_ = 0;
  std::vector<node_effect> effects_;
};

} // namespace troupe
