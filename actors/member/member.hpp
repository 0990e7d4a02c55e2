#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <troupe/actors/caller/ask_service.hpp>
#include <troupe/actors/coordinator/coordinator_actor.hpp>
#include <troupe/actors/member/entity_service.hpp>
#include <troupe/actors/member/session_table.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/actors/subscriber/subscription_service.hpp>

namespace troupe {

/// A node's actors and decisions, on whatever links, disk and clock: the same
/// in a real process and in a simulated one.
///
/// In:      what its links bring; regions that it hosts or sends to.
/// Out:     what its core decides, performed.
/// Threads: any. What the links bring comes on their own.
class member {
public:
  member(caf::actor_system& sys, plane_listener& listener);
  ~member();

  struct surroundings {
    coordinator_ports& process;
    disk_port& disk;
    link::transport& links;
    coordinator_clock clock;
    bool own_thread = true;     // for the coordinator, and for constructors
    bool saves_at_once = false; // as in testing::cluster_options
  };
  /// `self`: the cluster, and this node's uuid. `first`: whom to dial before
  /// there is a map. The core is the coordinator's.
  const node_core& start(const surroundings& in, node_config config,
                         node_recovered found, link::identity self,
                         std::vector<link::peer_address> first);
  region_plane& host(const hosted_region& region);
  /// The coordinator, which hears nothing any more. Null: there is none.
  caf::actor end();
  /// The last step of `end`, for when an earlier one hangs.
  caf::actor take_coordinator();

  bool runs() const {
    std::lock_guard guard{mutex_};
    return static_cast<bool>(coordinator_);
  }
  data_plane& plane() { return *plane_; }

  ask_service& asks() { return asks_; }
  topics::subscription_service& subscriptions() { return subscriptions_; }

  /// Null until the program uses entities.
  entities::entity_service* entities() const { return entities_.load(); }
  /// Only the first call uses `make`.
  entities::entity_service&
  add_entities(const std::function<std::unique_ptr<entities::entity_service>(
                   caf::actor_system&)>& make);

  /// This node's disk is much slower than others. On the coordinator's thread.
  bool has_slow_disk() const {
    return std::ranges::count(replication_->slow_disks(), plane_->cfg().self)
           > 0;
  }
  /// As replicator_port::damaged_nodes; none unless it runs.
  std::set<node_id> damaged_nodes() {
    std::lock_guard guard{mutex_};
    return coordinator_ ? replication_->damaged_nodes() : std::set<node_id>{};
  }
  /// For tests: rows, or the failure of an actor that waits for them.
  bool has_unkept() {
    if (replication_ && replication_->has_uncommitted())
      return true;
    std::lock_guard guard{mutex_};
    return coordinator_
           && caf::actor_cast<coordinator_actor*>(coordinator_)
                  ->has_failures_to_tell();
  }

  /// The coordinator's latest report about a graceful shutdown.
  departing departure_state() const {
    std::lock_guard guard{mutex_};
    return departure_;
  }
  void set_departure_state(departing state) {
    std::lock_guard guard{mutex_};
    departure_ = std::move(state);
  }

  // Messages to the coordinator are dropped before `start` and after `end`.

  /// Runs `f` on its thread.
  void post(std::function<void(coordinator_actor&)> f) {
    tell(coordinator_task{std::move(f)});
  }
  template <class T>
  void tell(T what) {
    std::lock_guard guard{mutex_};
    if (coordinator_)
      caf::anon_send(coordinator_, std::move(what));
    else if (early_mail_)
      early_mail_->push_back(caf::make_message(std::move(what)));
  }

  // -- from the links ---------------------------------------------------------

  /// `ctx`: takes the actors that have something to do now.
  void on_frame(node_id peer, std::uint8_t kind, std::string_view payload,
                job_batch* ctx = nullptr);
  void on_connected(const link::identity& peer);
  void on_disconnected(node_id peer);
  void on_session_ended(const link::session_end& end);

private:
  caf::actor_system& system_;
  std::shared_ptr<data_plane> plane_;
  ask_service asks_{*plane_};
  topics::subscription_service subscriptions_{*plane_};
  std::optional<replication::replication_driver>
      replication_; // once it is started
  std::unique_ptr<entities::entity_service> entity_owner_;
  std::atomic<entities::entity_service*> entities_{nullptr};
  mutable std::mutex mutex_;
  caf::actor coordinator_; // guarded by it
  departing departure_;    // too
  /// Guarded too. The links are open while `start` replays the log, and peers
  /// send some frames, such as a partition's state, only once.
  std::optional<std::vector<caf::message>> early_mail_;
  session_table sessions_;
};

} // namespace troupe
