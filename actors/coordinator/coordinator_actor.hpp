#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>

#include <troupe/actors/coordinator/actor_maker.hpp>
#include <troupe/actors/coordinator/disk_port.hpp>
#include <troupe/actors/coordinator/messages.hpp>
#include <troupe/actors/coordinator/ports.hpp>
#include <troupe/actors/partition/handler_watch.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/node/departure.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/node/peers.hpp>
#include <troupe/cluster/node/replica_supervisor.hpp>
#include <troupe/cluster/replication/standby_scheduler.hpp>

namespace troupe {

class partition_runtime;
class stop_group;

/// The clocks that the coordinator reads.
struct coordinator_clock {
  std::function<boot_time()> now;
  std::function<std::uint64_t()> wall_ms;
};

/// A region as this node takes part in it.
struct hosted_region {
  region_settings settings;
  bool hosts = false;
  partition_factory make;                             // when it hosts
  caf::intrusive_ptr<const region_context> context{}; // of its actors
  exception_policy on_exception = exception_policy::keep;
  bool standby = false;
  std::optional<partition_id> only{};     // others are other processes'
  caf::execution_unit* threads = nullptr; // of its actors; null: all actors'
  const calls::region_api* api = nullptr; // null: it is untyped
  state_policy state{};
  bool needs_directory = false; // one that outlives the process
};

/// One node's member of the coordinator group: feeds `node_core` and performs
/// what it decides.
///
/// Threads: an event-based actor; runs detached, so that users' actors cannot
///          delay heartbeats.
class coordinator_actor : public caf::event_based_actor {
public:
  coordinator_actor(caf::actor_config& cfg, std::unique_ptr<node_core> core,
                    coordinator_ports& ports, disk_port& disk,
                    data_plane& plane, link::transport& links,
                    coordinator_clock clock, bool own_threads = false);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "troupe.coordinator"; }

  // -- for tasks --------------------------------------------------------------

  node_core& core() { return *core_; }
  void depart(departure::goal what);
  boot_time now() const { return clock_.now(); }
  void host(hosted_region region);
  /// A command for the leader, on behalf of a user of this node.
  void command(proto::CommandRequest request,
               std::function<void(const proto::CommandReply&)> done);
  /// Ends this actor and the partitions', which are returned.
  std::vector<caf::actor> shut_down();
  /// Null if this node runs no such actor.
  caf::actor find(partition_key key, epoch at) const;
  /// How many partitions' there are.
  std::size_t actors() const;
  /// Some have failed, which the leader is not told yet. Any thread.
  bool has_failures_to_tell() const { return put_off_ > 0; }
  /// A node listens elsewhere than the map says. `relink` dials it there.
  void listens(const node_record& node, std::string address) {
    neighbours_.listens(node, std::move(address));
  }
  /// As `peers::is_at_least`.
  void is_at_least(node_id id, incarnation start) {
    neighbours_.is_at_least(id, start);
  }
  /// As `peers::is_member`.
  void is_member(node_id id, std::string uuid, std::string address) {
    core_->hears_of(id);
    neighbours_.is_member(id, std::move(uuid), std::move(address));
  }
  void relink();
  /// Performs what the core decided. Called after each change of it.
  void perform();

private:
  // What the maker still owes for one partition.
  struct open_orders {
    caf::intrusive_ptr<const region_context> region;
    int count = 0;
    epoch killed;
    std::vector<partition_report> reports; // that wait for them
  };

  boot_time begin() { return begun_ = now(); }
  void follow_releases_and_losses();
  void follow_losses(const region_record& region);
  void plan_tick();
  void let_go();
  void watch_handlers();
  void on(const persist& x);
  void on(const save_snapshot& x);
  void on(const store_snapshot& x);
  void on(const send_frame& x);
  void on(const owner_lost& x);
  void on(const route_changed& x);
  void on(const region_changed& x);
  void on(const nodes_changed& x);
  void on(const lease_extended& x);
  void on(const happened& x);
  void on(const command_done& x);
  void on(const stop_process& x);
  void on(const departing& x);
  void on(const start_actor& x);
  void on(const prepare_stop& x);
  void on(const cancel_stop& x);
  void on(const stop_actor& x);
  void on(const continue_actor& x);
  void on(const kill_actor& x);
  void on(const keep_on_disk& x);
  void on(const drop_from_disk& x);
  void on(const read_from_disk& x);
  void read(const read_from_disk& x);
  void on_report(partition_report& report);
  void start(const start_actor& x);
  bool stand_by(partition_key key);
  void order(const hosted_region& region, partition_key key, epoch at,
             const partition_state& state);
  void take_made();
  void begin_actor(const actor_maker::made& x, const open_orders& open);
  void begin_standby(const actor_maker::made& x);
  void dismiss(const caf::actor& standby);
  void confirm_owner(partition_key key, epoch at);
  void abort_start(partition_key key, epoch at, std::string reason);
  void want_standby(partition_key key, const assignment& now);
  void refuse_region(const partition_report& refusal, partition_runtime& of);
  bool puts_off(partition_report& failure, partition_runtime& of);
  void abandon_failed(partition_key key);
  void region_deleted(region_id id);
  void drop_deleted_states();
  bool has_forerunner(partition_key key);
  void report_load();
  void wake_splitting(const region_record& region);
  void advance_split(const partition_report& ready);
  void look_at_keys();
  void weigh_keys(const region_record& of);
  std::string region_name(region_id id) const;

  std::unique_ptr<node_core> core_;
  peers neighbours_;
  coordinator_ports& ports_;
  disk_port& disk_;
  data_plane& plane_;
  link::transport& links_;
  coordinator_clock clock_;
  boot_time begun_{0};                     // with a tick or a frame
  boot_time next_tick_ = boot_time::max(); // none is planned
  boot_time look_at_keys_{0};              // the next time
  bool states_dropped_ = false;            // of deleted regions
  boot_time watch_at_{0};                  // handlers, the next time
  struct told_handler {
    long_handler what;
    hanging_handler told; // without a region: of no partition here
    partition_key key{};
  };
  std::vector<told_handler> hanging_;
  std::map<std::string, hosted_region> hosted_;
  actor_maker maker_;
  std::map<partition_key, open_orders> ordered_;
  by_partition<caf::actor> actors_;
  std::weak_ptr<stop_group> restarting_;
  std::shared_ptr<stop_group> joined_; // the same, while effects are performed
  replication::standby_scheduler<caf::actor> standbys_;
  replication::replica_supervisor replicas_;
  std::vector<caf::actor> dismissed_; // of those; they may still read the disk
  std::map<partition_key, caf::actor>
      failed_;                  // durable; the map has not said it
  std::atomic<int> put_off_{0}; // reports of failures
  std::map<std::uint64_t, std::function<void(const proto::CommandReply&)>>
      waiting_;
};

} // namespace troupe
