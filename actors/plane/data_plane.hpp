#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include <troupe/actors/plane/address_book.hpp>
#include <troupe/actors/plane/data_frames.hpp>
#include <troupe/actors/plane/flow_control.hpp>
#include <troupe/actors/plane/load_meter.hpp>
#include <troupe/actors/plane/message_blocklist.hpp>
#include <troupe/actors/plane/message_receiver.hpp>
#include <troupe/actors/plane/message_sender.hpp>
#include <troupe/actors/plane/once_table.hpp>
#include <troupe/actors/plane/partition_report.hpp>
#include <troupe/actors/plane/peer_clocks.hpp>
#include <troupe/actors/plane/refusal_handler.hpp>
#include <troupe/actors/plane/remote_streams.hpp>
#include <troupe/actors/plane/sender_table.hpp>
#include <troupe/actors/plane/stopwatch_table.hpp>
#include <troupe/actors/plane/travel_check.hpp>
#include <troupe/actors/plane/view_feed.hpp>
#include <troupe/actors/scheduling/rundown.hpp>
#include <troupe/actors/scheduling/thread_number.hpp>
#include <troupe/cluster/node/cluster_time.hpp>
#include <troupe/cluster/node/frame_order.hpp>
#include <troupe/proto/message.pb.h>

namespace troupe {

class actor_timers;
class partition_endpoint;
class node_subscriptions;
namespace calls {
class call_port;
}
namespace replication {
class replication_driver;
}
namespace tracing {
class tracer;
}

/// Odd, so that it differs from the address of any message.
inline std::uint64_t stopwatch_id(const caf::strong_actor_ptr& caller,
                                  caf::message_id request) {
  return ((caller->id() << 32) + request.request_id().integer_value()) << 1 | 1;
}

inline std::uint64_t stopwatch_id(const caf::mailbox_element& message) {
  return reinterpret_cast<std::uintptr_t>(&message);
}

/// The parts that carry messages between routers and partition actors, and the
/// state of the node that they share. `partition_slot` makes their decisions.
///
/// Threads: any. Messages arrive on their senders' threads, frames on the
///          links', and changes of the map on the coordinator's.
class data_plane : public std::enable_shared_from_this<data_plane> {
public:
  struct config {
    node_id self;
    cluster_settings settings;
    std::function<boot_time()> now;
    incarnation started{}; // of this node
    std::function<std::uint64_t()> wall_ms{};
    std::uint64_t seed = 0; // differs for each start of a process
    std::string cluster{};  // its id
  };
  using router_factory = caf::actor(data_plane&, region_plane&);

  data_plane(caf::actor_system& sys, plane_listener& listener,
             router_factory* make_router);

  /// The node has its id and its links, so messages may leave.
  void attach(config cfg, link::transport& links,
              replication::replication_driver* replication = nullptr);
  bool is_attached() const { return links_.load() != nullptr; }
  /// Refuses new messages, and fails the held ones.
  void stop();
  bool is_stopped() const { return stopped_.load(std::memory_order_relaxed); }
  /// Ends the routers, and releases all partitions.
  void end();
  /// Waits until all partition actors have ended, which their kill begins.
  void await_partitions();
  /// Guards the node's parts against handles that outlive them. The node closes
  /// it before it destroys any.
  const std::shared_ptr<rundown>& lifetime() const { return lifetime_; }
  /// Due after each `settings.tick`, unless the plane `rests`.
  void tick();
  bool rests() { return sender_.is_idle() && flow_.is_idle(); }

  // -- parts ------------------------------------------------------------------

  region_table& regions() { return regions_; }
  message_sender& sender() { return sender_; }
  remote_streams& streams() { return streams_; }
  message_receiver& receiver() { return receiver_; }
  flow_control& flow() { return flow_; }
  refusal_handler& refusals() { return refusals_; }
  sender_table& senders() { return *senders_; }
  address_book& addresses() { return addresses_; }
  message_blocklist& blocklist() { return blocklist_; }
  travel_check& travel() { return travel_; }
  view_feed& views() { return views_; }
  /// Carries the typed asks of this node. Its member sets it.
  calls::call_port& asks() { return *asks_; }
  void set_asks(calls::call_port& port) { asks_ = &port; }
  /// The same for the subscriptions of its actors.
  node_subscriptions& subscriptions() { return *subscriptions_; }
  void set_subscriptions(node_subscriptions& port) { subscriptions_ = &port; }
  load_meter& meter() { return meter_; }
  peer_clocks& clocks() { return clocks_; }
  troupe::once_memory& once_memory() { return once_memory_; }
  /// Times messages in mailboxes by their address, and requests by
  /// `stopwatch_id`.
  stopwatch_table& stopwatches() { return stopwatches_; }
  /// Null unless spans are exported.
  tracing::tracer* tracer() const { return tracer_; }
  void set_tracer(tracing::tracer* value) { tracer_ = value; }
  plane_counters& counters() { return counters_; }
  plane_listener& listener() { return listener_; }
  caf::actor_system& system() { return sys_; }
  link::transport& links() { return *links_.load(std::memory_order_acquire); }
  replication::replication_driver* replication() const { return replication_; }
  const config& cfg() const { return config_; }
  /// There are several, so that threads do not share a reference count.
  const caf::strong_actor_ptr& gate() const {
    return gates_[thread_number() % gates_.size()];
  }

  // -- regions ----------------------------------------------------------------

  /// Adds the region if it is new. A deleted region gets the new size.
  region_plane& region(const std::string& name, std::uint32_t partitions);
  region_plane* find(std::string_view name) { return regions_.find(name); }
  void region_known(region_id id, const std::string& name,
                    std::uint32_t partitions, bool durable = false,
                    const region_growth& growth = {});
  /// The slots and the router remain for the next region of that name.
  void region_deleted(region_id id);
  /// Takes `shard_map::deleted_names`.
  void set_deleted_names(const std::vector<std::string>& names);
  /// Also if that happened before this node started. Threads: any.
  bool is_deleted(std::string_view region);
  void route_changed(partition_key key, const route& to);
  /// These call `f(slot&, slot_env&)`, and are defined in slot_env.hpp.
  template <class F>
  void with_slot(partition_key key, F f);
  template <class F>
  void each_slot(F f);

  /// Lets the next owner of a partition find the outlet of its stored output.
  /// Returns the outlet's name: its kind, with a number if another client has
  /// made one of that kind before.
  std::string add_outlet(const std::string& kind, const void* client,
                         const caf::actor& outlet);
  caf::actor find_outlet(const std::string& name);

  // -- frames -----------------------------------------------------------------

  /// Actors that get work are scheduled on `ctx`, if there is one.
  void receive(node_id from, incarnation started, frame_kind kind,
               std::string_view frame, caf::execution_unit* ctx = nullptr);
  link::send_result send(node_id to, frame_kind kind, link::frame_class how,
                         link::frame_order order,
                         const google::protobuf::MessageLite& header,
                         std::string_view payload = {});
  link::send_result send(node_id to, frame_kind kind, link::frame_class how,
                         link::frame_order order,
                         link::outgoing_frame::parts bytes);
  void send_fence(node_id to, frame_kind kind, partition_key key,
                  const fence& f);
  void count_malformed() { ++malformed_; }
  std::uint64_t malformed() const { return malformed_; }

  // -- the node ---------------------------------------------------------------

  boot_time now() const { return config_.now(); }
  /// For the frames to and from that node.
  frame_clock clock_for(node_id peer) const {
    return {config_.now, level() >= map_level_deadlines, clocks_.offset(peer)};
  }
  /// The cluster time in milliseconds since 1970. `now` must be current. Until
  /// the node has had a lease, it may be the node's own time.
  std::uint64_t time_ms(boot_time now) const {
    auto own = offset_of(std::chrono::milliseconds(config_.wall_ms()), now);
    auto cluster = cluster_clock_.load(std::memory_order_relaxed);
    return time_at(now,
                   cluster == no_clock ? own : trusted_offset(own, cluster))
           / 1000;
  }
  void set_cluster_clock(std::optional<clock_offset> offset) {
    if (auto next = offset.value_or(no_clock); cluster_clock_.load() != next)
      cluster_clock_ = next;
  }
  /// The second of the last tick, as a cheap clock.
  std::uint32_t second() const {
    return second_.load(std::memory_order_relaxed);
  }
  boot_time lease_end() const {
    return boot_time{lease_end_.load(std::memory_order_acquire)};
  }
  void lease_extended(boot_time end);
  /// Calls the partition's `lease_extended` once at the next extension, however
  /// often it asks. Each call may cause two new requests, for mail and output.
  void notify_of_lease(caf::strong_actor_ptr who);
  /// The node must stop within this time. After a third of it, partitions wait
  /// neither for children nor for the requests of their hooks.
  void leaves_within(boot_time limit) {
    hurries_from_ = (now() + limit / 3).count();
  }
  bool hurries() const { return now().count() >= hurries_from_; }
  /// The map level that all nodes support.
  std::uint32_t level() const { return level_; }
  void set_level(std::uint32_t level) { level_ = level; }
  /// The release number of this node's program, and the lowest of all members.
  std::uint32_t own_release() const { return own_release_; }
  std::uint32_t cluster_release() const { return cluster_release_; }
  void set_releases(std::uint32_t own, std::uint32_t lowest) {
    own_release_ = own;
    cluster_release_ = std::min(own, lowest);
  }
  /// The map whose stops this node's partitions have been told about.
  log_index map_version() const { return map_version_; }
  /// This node is to restart, alone or because the whole cluster stops.
  bool restarts() const { return restarts_; }
  bool cluster_rests() const { return cluster_rests_; }
  void follow_map(log_index version, bool restarts, bool rests) {
    map_version_ = version;
    restarts_ = restarts || rests;
    cluster_rests_ = rests;
  }
  /// The partitions of a restart wait for one that has an older handler.
  std::atomic<boot_time> restart_is_delayed_until{};
  /// The partition will not serve again before this process has ended.
  bool is_blocked_by_restart(const route& to) const {
    return to.awaits_restart && restarts()
           && (to.owner == config_.self || cluster_rests());
  }
  /// No other turn in the cluster has this ID, unless by a 64-bit collision.
  turn_id new_turn() { return turn_id{last_turn_ += 2}; }
  /// With durable partitions, even their delayed sends wait for commits.
  bool has_durable() const { return durable_.load(std::memory_order_relaxed); }
  void set_has_durable() { durable_ = true; }

  /// For simulations: untyped messages must be able to travel too.
  bool checks_all_messages() const { return checks_all_messages_; }
  void check_all_messages() { checks_all_messages_ = true; }
  /// For simulations: a durable partition has handled a message. May be null.
  std::function<void(partition_endpoint&)> on_handled;

  void partition_launched() { ++running_partitions_; }
  void partition_ended();
  /// The reporter runs on the partitions' threads. It may be null.
  using reporter = std::function<void(partition_report)>;
  void report_to(reporter whom);
  void report(partition_report what);
  /// Ends the timeout and the stopwatch of a request whose response is being
  /// sent.
  void ends_waiting(const caf::strong_actor_ptr& who, caf::message_id request);

private:
  void resize(region_plane& region, std::uint32_t partitions,
              bool only_if_deleted);
  void drop_held(region_plane& region, errc why);

  caf::actor_system& sys_;
  plane_listener& listener_;
  router_factory* make_router_;
  replication::replication_driver* replication_ = nullptr;
  calls::call_port* asks_ = nullptr;
  node_subscriptions* subscriptions_ = nullptr;
  const std::shared_ptr<rundown> lifetime_ = std::make_shared<rundown>();
  bool checks_all_messages_ = false;
  std::atomic<bool> durable_{false};
  actor_timers* timers_; // null if the actor system uses another clock
  config config_;
  std::atomic<link::transport*> links_{nullptr};
  std::atomic<bool> stopped_{false};
  std::atomic<std::int64_t> lease_end_{0};
  static constexpr auto no_clock = clock_offset::min();
  std::atomic<clock_offset> cluster_clock_{no_clock};
  std::atomic<std::int64_t> hurries_from_{boot_time::max().count()};
  std::array<caf::strong_actor_ptr, 8> gates_;
  std::shared_ptr<sender_table> senders_ = std::make_shared<sender_table>();
  plane_counters counters_;
  load_meter meter_{config_.now};
  stopwatch_table stopwatches_{config_.now};
  std::atomic<tracing::tracer*> tracer_{nullptr};
  std::atomic<std::uint64_t> malformed_{0};
  std::atomic<std::uint32_t> second_{0};
  std::atomic<std::uint32_t> level_{0};
  std::atomic<std::uint32_t> own_release_{0};
  std::atomic<std::uint32_t> cluster_release_{0};
  std::atomic<log_index> map_version_{};
  std::atomic<bool> restarts_{false};
  std::atomic<bool> cluster_rests_{false};
  std::atomic<std::uint64_t> last_turn_{1}; // odd, and so never 0
  std::atomic<std::uint32_t> running_partitions_{0};

  region_table regions_;
  message_blocklist blocklist_;
  flow_control flow_{*this};
  message_sender sender_{*this};
  remote_streams streams_{*this};
  message_receiver receiver_{*this};
  refusal_handler refusals_{*this};
  travel_check travel_{*this};
  address_book addresses_{*this};
  view_feed views_;
  peer_clocks clocks_{*this};
  troupe::once_memory once_memory_;

  std::mutex reporter_mutex_;
  reporter reporter_;
  std::mutex deleted_mutex_;
  std::vector<std::string> deleted_names_;
  std::mutex mutex_; // guards the rest
  bool ended_ = false;
  struct equal_outlets {
    const void* client = nullptr;
    std::vector<caf::actor_addr> all;
  };
  std::map<std::string, equal_outlets> outlets_;
  std::vector<caf::strong_actor_ptr> stalled_; // in order of arrival
  std::unordered_set<caf::actor_id> stalled_ids_;
};

} // namespace troupe
