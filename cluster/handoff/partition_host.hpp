#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <troupe/cluster/handoff/kept_state.hpp>
#include <troupe/cluster/map/by_partition.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// What a host wants done, in order.
struct start_actor {
  partition_key key;
  troupe::epoch epoch;
  partition_state state;
  bool ready = false; // an actor here has the state already
};
/// It serves until no handler waits, and then reports that with `prepared`.
struct prepare_stop {
  partition_key key;
  troupe::epoch epoch;
  log_index version; // of the map that asks for it
  bool is_restart = false;
};
struct cancel_stop {
  partition_key key;
  troupe::epoch epoch;
};
struct stop_actor { // gently: marker, work up, save
  partition_key key;
  troupe::epoch epoch;
  bool at_once = false; // it only saves, which needs no lease
};
struct continue_actor { // it was to stop, could not save, and owns it again
  partition_key key;
  troupe::epoch from;
  troupe::epoch epoch;
};                  // answered by `continues`, if it has not saved meanwhile
struct kill_actor { // it owns nothing any more: begin nothing, save nothing
  partition_key key;
  troupe::epoch epoch;
};
struct send_state {
  node_id to;
  partition_key key;
  troupe::epoch epoch;
  partition_state state;
};
struct acknowledge_state {
  node_id to;
  partition_key key;
  troupe::epoch epoch;
};
struct keep_on_disk { // answered by `kept`
  partition_key key;
  troupe::epoch epoch;
  partition_state state;
};
struct drop_from_disk {
  partition_key key;
  troupe::epoch epoch;
};
struct read_from_disk { // answered by `read`
  partition_key key;
  troupe::epoch epoch;
  bool starts_here = false; // otherwise it is sent to another node
};
using host_effect =
    std::variant<start_actor, prepare_stop, cancel_stop, stop_actor,
                 continue_actor, kill_actor, send_state, acknowledge_state,
                 keep_on_disk, drop_from_disk, read_from_disk>;

/// A node's partitions: starts and stops their actors as the map says, and
/// hands their state over.
///
/// View:       one node; owned by its coordinator.
/// In:         the map's changes, the actors' lives, states from other nodes.
/// Out:        effects; facts, which the leader needs to go on.
/// Invariants: [INV-HOST-1..10] in cluster/README.md.
/// Errors:     none; what names another epoch is ignored.
/// Threads:    none of its own.
class partition_host {
public:
  partition_host(node_id self, incarnation started)
      : self_(self), incarnation_(started) {}

  /// An earlier start left a state on this node's disk.
  void recovered(partition_key key, epoch at);

  /// The map says this of the partition.
  void learn(partition_key key, const assignment& now);
  /// The partition is not in the map any more: it is killed.
  void forget(partition_key key);
  /// The map was replaced: forgets what is not among so many of each region.
  void forget_unless(const std::map<region_id, std::size_t>& known);

  void started(partition_key key, epoch at);
  /// The answer to `prepare_stop`. `busy_with` names a handler that still
  /// waits; it is empty if none does.
  void prepared(partition_key key, log_index version, std::string busy_with);
  /// The actor stopped gently and saved, or was killed (`state` empty).
  void stopped(partition_key key, epoch at,
               std::optional<partition_state> state);
  /// A durable one stopped gently: its state is what the log here has.
  void stopped_with_log(partition_key key, epoch at);
  /// What became of an actor that has failed.
  enum class end : std::uint8_t {
    died,      // or could not start
    unstarted, // there was none
    unhosted   // the same, and the map is to know that the program has none
  };
  void failed(partition_key key, epoch at, std::string why,
              end how = end::died);
  enum class lack : std::uint8_t { none, room, replicas, rows };
  /// A durable one cannot have anything kept from here: its actor is killed,
  /// and then it is said to have failed. [INV-HOST-9]
  void steps_down(partition_key key, lack why);
  /// A durable one is not to go on starting: that keeper has more of it.
  void gives_way(partition_key key, epoch at, node_id to, std::string why);
  /// The actor is to stop, and cannot save: its state is in it alone.
  void unsaved(partition_key key, epoch at);
  void continues(partition_key key, epoch from, epoch at);
  void kept(partition_key key, epoch at);
  /// There is no room for it: it is in memory alone.
  void not_kept(partition_key key, epoch at);
  /// There may be room by now for what was not kept.
  void keep_again();
  /// An actor that has what the disk would give is to start with it. False: the
  /// state is for another node.
  bool ready(partition_key key, epoch at);
  /// The actor that was to start so had not all: the disk gives it.
  void unready(partition_key key, epoch at);
  /// What is on the disk now.
  void read(partition_key key, epoch at, state_on_disk found);

  void state_arrived(node_id from, partition_key key, epoch at,
                     partition_state state);
  void state_taken(node_id by, partition_key key, epoch at);
  /// What was sent to the node is gone, with the process that had it.
  void session_ended(node_id with);
  /// The processes that ran on these nodes are gone, and what they kept.
  void lost(const std::vector<node_id>& nodes);
  /// Starts that wait for their state longer than `limit` are said to fail.
  void give_up_states(boot_time now, boot_time limit);

  /// The process ends although the map has not stopped this partition. Its
  /// actor saves to this disk, and no other starts. [INV-HOST-10]
  void save_at_once(partition_key key);
  /// It has found a state to save.
  bool saves_at_once() const { return !saving_at_once_.empty(); }
  /// Some of those have not saved yet.
  bool is_saving_at_once() const;
  /// All their states are on the disk.
  bool has_saved_at_once() const;
  /// No actor starts here any more, whatever the map says.
  void retire() { retired_ = true; }

  /// What the map does not say yet.
  proto::Facts facts() const;
  /// The same, of more than `rows_max` a part: each call goes on where the last
  /// one ended, in a circle. New ones that end a step do not wait for their
  /// turn.
  proto::Facts next_facts(std::size_t rows_max);
  std::size_t facts_open() const { return with_facts_.size(); }
  /// Those that are new since the last call.
  bool has_news() const { return !news_.empty(); }
  proto::Facts take_news();
  std::vector<host_effect> take() { return std::exchange(effects_, {}); }

  /// Actors that were told to start or to end more than `limit` ago and have
  /// not: their handlers do not return. Each is named once.
  struct overrun {
    partition_key key;
    troupe::epoch epoch;
    boot_time since{0};
    bool starts = false;
  };
  std::vector<overrun> overruns(boot_time now, boot_time limit);
  /// The actor waits for another node's disk: its time begins anew.
  void excuse(partition_key key) {
    if (auto i = watched_.find(key); i != watched_.end())
      i->second.since = boot_time{0};
  }
  /// So much of the time until `now` does not count: without a lease no actor
  /// starts or saves.
  void had_no_lease(boot_time now, boot_time span);
  /// It waits for something outside the cluster: it lingers, but does not hang.
  void waits(boot_time now, partition_key key) {
    if (auto i = watched_.find(key); i != watched_.end())
      i->second.heard = now;
  }
  /// How many were told to end that long ago, as far as `overruns` saw, and
  /// have not: by where their partitions go.
  std::map<node_id, std::uint32_t> lingering(boot_time now,
                                             boot_time since) const;
  /// Actors that were told longer ago than `limit` to end, or to begin.
  std::vector<partition_key> hanging(boot_time now, boot_time limit) const;

  /// Whether any starts, ends or waits for its state.
  bool is_busy() const {
    return !watched_.empty() || !awaited_.empty() || !preparing_.empty();
  }
  /// Actors alive here, in whatever stage.
  std::size_t alive() const { return alive_; }
  /// Those that are neither starting nor stopping.
  std::size_t running() const {
    return alive_ - std::min(alive_, watched_.size());
  }
  /// What the actor of this epoch saved, for this node's restart.
  bool is_on_disk(partition_key key, epoch at) const;
  /// What the actor of this epoch saved, here or elsewhere.
  bool has_state(partition_key key, epoch at) const;

private:
  enum class life : std::uint8_t { none, starting, running, stopping };

  // Of an assignment, what matters here.
  struct place {
    node_id owner;
    incarnation owner_incarnation;
    troupe::epoch epoch;
    node_id target;
    node_id source;
    troupe::epoch source_epoch;
    troupe::stage stage = stage::unassigned;
    bool quarantined = false;
    bool parked = false;      // and not durable
    bool in_next_log = false; // the next owner's own disk has the state
    log_index serves_at{};    // the map's version, if it is pausing and serves
    friend bool operator==(const place&, const place&) = default;
  };

  struct failed_start {
    troupe::epoch epoch;
    std::string why;
    bool unstarted = false;  // it failed before there was an actor
    bool unreadable = false; // for what the disk has: others are no help
    node_id ahead = {};      // it is no failure if this keeper can start
    bool unhosted = false;   // the program lacks the region
  };

  struct preparation {
    log_index version;
    boot_time since{0};                     // zero: not looked at yet
    std::optional<std::string> busy_with{}; // none: it has not answered
  };

  struct record {
    place now;
    life actor = life::none;
    bool killed = false;
    lack lacks = lack::none;   // killed for that
    bool unsaved = false;      // it could not, and nothing came of that yet
    troupe::epoch epoch;       // of the actor
    troupe::epoch ready;       // to be started without its state
    rare<kept_state> saved;    // of our own actor
    rare<kept_state> received; // from another node
    rare<failed_start> failed;

    bool has_failed() const { return failed && failed->epoch == now.epoch; }
  };

  bool knows(partition_key key) const;
  bool has_actor(partition_key key, troupe::epoch at) const;
  record& open_record(partition_key key);
  place settled_at(troupe::epoch at) const;
  bool is_settled(const record& r) const;
  bool mine(const record& r) const {
    return r.now.owner == self_ && r.now.owner_incarnation == incarnation_;
  }
  static bool is_of(const rare<kept_state>& kept, troupe::epoch at) {
    return kept && kept->epoch() == at;
  }
  static kept_state* state_of(record& r, epoch at);
  bool awaits_state(const record& r) const;
  static void fail(record& r, troupe::epoch at, std::string why,
                   bool unstarted);
  static void give_up(record& r, std::string why);
  void drive(partition_key key, record& r);
  void drive_actor(partition_key key, record& r);
  void drive_preparation(partition_key key, record& r);
  void drive_start(partition_key key, record& r);
  void drive_state(partition_key key, record& r);
  void drop(partition_key key, rare<kept_state>& kept);
  void fail_unreadable(record& r) const;
  bool drive_disk(partition_key key, record& r);
  void kill(partition_key key, record& r);
  void add_fact(proto::Facts& to, partition_key key) const;
  bool has_fact(partition_key key, const record& r) const;
  bool holds_orphan(const record& r) const;
  bool only_holds(const record& r) const;
  bool is_unreadable(const record& r) const;
  void set_life(partition_key key, record& r, life next);
  template <class F>
  void update(partition_key key, F change);

  node_id self_;
  incarnation incarnation_;
  std::map<partition_key, record> records_; // none of those that are settled
  // There may be very many that run, and nothing else is to be said of them:
  // their epochs.
  by_partition<troupe::epoch> settled_;
  std::set<partition_key> with_facts_;
  partition_key next_fact_; // where the next part begins
  struct watched {
    bool starts = false;
    boot_time since{0}; // zero: not looked at yet
    bool told = false;
    boot_time excused{0}; // so long, as others started meanwhile
    boot_time heard{0};   // when it last said that it waits

    boot_time silent(boot_time now) const {
      return now - std::max(since, heard);
    }
  };
  std::map<partition_key, watched> watched_; // actors told to start or to end
  bool any_started_ = false;                 // since they were looked at
  struct awaited {
    troupe::epoch epoch;
    boot_time since{0}; // the same
  };
  std::map<partition_key, awaited> awaited_; // states of starts here
  std::map<partition_key, preparation> preparing_;
  std::set<partition_key> unkept_;                // of those without an owner
  std::map<partition_key, epoch> saving_at_once_; // of which state
  std::vector<host_effect> effects_;
  std::size_t alive_ = 0;
  bool retired_ = false;
  std::set<partition_key> news_;   // of `with_facts_`
  std::set<partition_key> untold_; // of them, that end a step: by `next_facts`
};

} // namespace troupe
