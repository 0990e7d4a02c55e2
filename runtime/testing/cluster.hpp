#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/node.hpp>
#include <troupe/runtime/region.hpp>
#include <troupe/runtime/testing/failures.hpp>

namespace troupe::testing {

class region;
class stream;
template <class R>
class typed_region;

/// How a node differs from a plain one.
struct node_traits {
  std::vector<std::string> roles{};
  std::map<std::string, std::string> labels{};
  std::uint32_t weight = 100; // capacity; 0 takes no partitions
  bool reserved = false;      // for partitions that want one of its labels
  std::uint32_t release = 0;  // of its program
};

struct cluster_options {
  /// Decides the order in which what could happen at once does happen, and how
  /// long frames and writes take. Another seed, another run.
  std::uint64_t seed = 1;
  cluster_settings settings{};
  /// How long a frame is on its way.
  std::chrono::nanoseconds delay_min = std::chrono::microseconds{100};
  std::chrono::nanoseconds delay_max = std::chrono::milliseconds{1};
  /// How long a write takes at most. A crash loses what is not written yet.
  std::chrono::nanoseconds disk_delay_max = std::chrono::microseconds{200};
  /// Virtual time after which `run_until`, `settle`, `ask` and others give up.
  std::chrono::nanoseconds patience = std::chrono::minutes{2};
  /// Of the first nodes, in order; the others are plain.
  std::vector<node_traits> nodes{};
  /// As `node_options::configure_caf`: to register message types that are no
  /// protobuf messages.
  std::function<void(caf::actor_system_config&)> configure_caf{};
  /// As `node::add_strategy`.
  std::map<std::string, placement_function> strategies{};
  /// Durable partitions call `on_save` behind each event, not behind kilobytes
  /// of them, so that starts go through `on_load` instead of `on_event`.
  bool saves_at_once = false;
  /// Refuses an untyped message or response that could not cross the network,
  /// even if it stays on its node. Typed regions always do.
  bool checks_local_messages = false;
  /// After each function that RUNS, replays the durable partitions that have
  /// handled messages, as `region::verify_replay` does. That creates more
  /// actors, and calls `on_save`.
  bool checks_replay = true;
};

/// A message that reached nobody.
struct lost_message {
  std::size_t node = 0; // whose router had it
  std::chrono::nanoseconds at{0};
  dead_letter what;
};

/// What became of the messages that a node's routers took, since its start.
struct message_books {
  std::uint64_t accepted = 0;
  std::uint64_t settled = 0; // processed somewhere, or dropped
  std::uint64_t unknown = 0; // lost with their owner
  /// Not known yet: held, travelling, or in a mailbox.
  std::uint64_t under_way() const { return accepted - settled - unknown; }
};

/// Calls entities, asks typed regions and subscribes actors through one node of
/// a simulated cluster.
class node_caller : public entities::caller_access<node_caller>,
                    public troupe::detail::subscriber_access<node_caller> {
public:
  explicit node_caller(entities::call_port& port) : port_(&port) {}
  entities::call_port& entity_port() { return *port_; }
  calls::ask_origin asks() { return {*port_}; }
  subscription_port& subscriptions() {
    return dynamic_cast<subscription_port&>(*port_);
  }

private:
  entities::call_port* port_;
};

/// A cluster of several nodes in one thread and in virtual time, to test
/// partition actors of one's own: with moves, crashes, stops and cuts, in
/// milliseconds, and with the same seed the same again.
///
/// What is real: each node is an actor system of its own with the real routers,
/// partition actors, hooks, leases, and the real coordinator group with its
/// map, planner and moves. Messages between nodes travel as bytes.
/// What is not: there is no socket, thread, file or clock. Links and disks are
/// in memory (frames are delayed, and lost or held as a real link would), the
/// nodes know each other from the start, there is no HTTP, and a handler takes
/// no time: how long something takes, and what threads can do to each other, a
/// test of a real cluster shows. The border is where `actors/` asks for a
/// transport, a disk and a scheduler, because all that decides what becomes of
/// a message lies above it, and nothing above it can tell the difference.
///
/// What an actor does must not come from outside: no real clock, random device
/// or detached actor. CAF's own clock, delayed messages and timeouts are
/// virtual; blocking actors (also a caf::scoped_actor that receives) would wait
/// for ever, `request` and `ask` take their place.
///
/// Nodes are counted from 0; they are named n0, n1, ... Time stands still but
/// in the functions that say so (RUNS).
///
/// Errors:  `timed_out`, `refused`, `replay_mismatch`; std::out_of_range for
///          what does not exist, std::logic_error for what makes no sense now.
/// Threads: one. Not to be called from actors.
class cluster : public entities::host_access<cluster> {
public:
  explicit cluster(std::size_t nodes, std::uint64_t seed = 1);
  cluster(std::size_t nodes, cluster_options options);
  ~cluster();
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  // -- regions ----------------------------------------------------------------

  /// Every node hosts the region, also those that come later: as
  /// `node::spawn_region`.
  template <troupe::detail::partition_function F>
  region spawn_region(const std::string& name, F f,
                      region_options options = {});
  template <class Actor, class... Ts>
  requires(!troupe::detail::typed_partition_class<Actor>) region
      spawn_region(const std::string& name, region_options options = {},
                   Ts... xs);
  /// `ask`, `ask_all` and `tell` reach it as calls reach entities.
  template <troupe::detail::typed_partition_class Actor, class... Ts>
  typed_region<typename Actor::declaration>
  spawn_region(region_options options = {}, Ts... xs);

  // -- entities ---------------------------------------------------------------
  //
  // As on a node: `host`, `provide`, `call`, `tell`, `scan` and `erase`. Calls
  // go through a node that reaches the leader, and `get()` RUNS. Effect
  // functions run on the test's thread.

  using host_access::host;

  /// Calls through this node instead. Its open calls end if it crashes.
  node_caller via(std::size_t node);
  /// RUNS. The entity's timers, unfinished effects and parked messages.
  template <class E>
  proto::EntityDetails inspect(std::string_view key) {
    return inspect_entity(E::name, key);
  }
  /// RUNS until all calls, messages, effects, jobs and transactions have
  /// finished, and all indexes, mirrors and migrations are up to date. Later
  /// timers do not count. Throws `entity_bug` for a parked message or an
  /// ignored rejection.
  void run_until_idle();
  /// The time that entities see as `now()`.
  wall_time wall_clock() const;
  /// Sets the wall clock of all nodes forward, and RUNS for two seconds so that
  /// due timers fire. Leases and timeouts do not see the jump.
  void advance_clock(std::chrono::milliseconds span);

  // -- time -------------------------------------------------------------------

  /// Since the beginning.
  std::chrono::nanoseconds now() const;
  /// RUNS.
  void run_for(std::chrono::nanoseconds span);
  /// RUNS until `true`, looking after every single step. Zero: `patience`.
  void run_until(const std::function<bool()>& comes_true,
                 std::chrono::nanoseconds limit = {});
  /// RUNS until the cluster is at rest: every node that runs and is not cut off
  /// is up, every partition runs or is parked, nothing is going to move, and
  /// what was sent has arrived, and is kept. For messages and disks it waits
  /// 200 ms at most: actors may never stop sending.
  void settle();

  // -- nodes ------------------------------------------------------------------

  std::size_t size() const;
  bool running(std::size_t node) const;
  /// The node that leads the coordinator group, if one does.
  std::optional<std::size_t> leader() const;
  /// The node's own; another one after each start.
  caf::actor_system& system(std::size_t node);
  /// Sends every event of the node from now on to `who`, as a message.
  void subscribe(std::size_t node, const caf::actor& who);
  /// As `node::observe` and `node::view`.
  void observe(std::size_t node, const caf::actor& who);
  cluster_view view(std::size_t node) const;
  /// As `node::address_of` and `node::resolve`.
  Address address_of(std::size_t node, const any_actor& actor);
  caf::actor resolve(std::size_t node, const Address& address);

  /// RUNS until the cluster lets another node in. Returns its number.
  std::size_t add_node(node_traits traits = {});
  /// As kill -9: memory is gone, what was written is kept. But destructors run,
  /// when the node is no longer `running`.
  void crash(std::size_t node);
  /// Starts a node that does not run, with the disk that it had.
  void start(std::size_t node);
  /// The node has this release number from its next start on.
  void set_release(std::size_t node, std::uint32_t release);
  /// RUNS until the node has ended as `node::stop` does it.
  void stop(std::size_t node, node::stop_kind how = node::stop_kind::drain);
  /// As a signal: the node stops while the cluster runs, beside others or under
  /// load. The first request counts.
  void request_stop(std::size_t node,
                    node::stop_kind how = node::stop_kind::drain);
  /// RUNS: stops it with an announcement, so that it keeps its partitions, and
  /// starts it again after `downtime`.
  void restart(std::size_t node, std::chrono::nanoseconds downtime = {});
  /// As SIGSTOP and SIGCONT: the node does nothing and knows nothing of it.
  /// Others see that its machine is there, and give it `slow_grace`.
  void pause(std::size_t node);
  void resume(std::size_t node);

  /// As `troupectl drain`: the node runs on, and gives away what it has. RUNS
  /// until the leader has agreed, as the next two do.
  void drain(std::size_t node);
  void undrain(std::size_t node);
  /// As `troupectl forget`: the node does not run, and will not again.
  void forget(std::size_t node);

  /// Each write that begins from now on takes so much longer.
  void slow_disk(std::size_t node, std::chrono::nanoseconds more);
  /// There is too little room on its disk for new events of durable partitions,
  /// or enough again.
  void fill_disk(std::size_t node, bool full = true);
  /// It runs, and cannot read the events and states of durable partitions that
  /// it has now: it gets them from other nodes, or from its actors. Unlike a
  /// real one, a node that is started before that is done finds them again.
  void damage_disk(std::size_t node);
  bool is_damaged(std::size_t node) const;
  /// Makes a backup of its disk, in place of the last one.
  void copy_disk(std::size_t node);
  /// Puts that back while the node does not run. Unlike a real one, the node is
  /// not refused if it has started again since the backup.
  void restore_disk(std::size_t node);

  // -- the network ------------------------------------------------------------

  /// Nothing passes between the two; what is sent waits.
  void cut(std::size_t a, std::size_t b);
  /// Cuts a node off from all others.
  void isolate(std::size_t node);
  void heal(std::size_t a, std::size_t b);
  void heal();

  // -- what happened ----------------------------------------------------------

  /// Changes of the map, in order.
  const std::vector<event>& events() const;
  /// What one node saw of its own: leaders that changed, leases that ended.
  const std::vector<event>& local_events(std::size_t node) const;
  const std::vector<lost_message>& dead_letters() const;
  /// Nodes tell each other every 100 ms what they are done with. Once they have
  /// after the last message, nothing is under way but what an actor lets wait.
  message_books books(std::size_t node) const;
  /// The cluster for people: nodes, links, partitions, the last events.
  std::string picture() const;
  /// A fingerprint of all that happened so far: the same in every run of the
  /// same test with the same seed.
  std::uint64_t trace() const;

  class impl; // for `runtime/testing/` alone

private:
  friend class region;
  friend class stream;
  friend host_access;
  friend caller_access;
  friend ask_access;
  calls::ask_origin asks() { return {entity_port()}; }
  entities::call_port& entity_port();
  region add_entity(const entities::entity_type& type,
                    const entity_options& options, entities::presence role);
  void add_effect(const entities::effect& function);
  void add_mirror(std::string_view region, std::string_view name,
                  const entities::effect& function);
  proto::EntityDetails inspect_entity(std::string_view region,
                                      std::string_view key);
  region host(const std::string& name, region_options options,
              partition_factory make);

  std::unique_ptr<impl> impl_;
};

/// Runs `test` with `count` seeds from `first` on. What one of them throws is
/// thrown on, its text led by the seed.
void for_each_seed(std::uint64_t first, std::uint64_t count,
                   const std::function<void(std::uint64_t)>& test);

} // namespace troupe::testing
