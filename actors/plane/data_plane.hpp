#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/actors/plane/addresses/address_book.hpp>
#include <troupe/actors/plane/addresses/outlet_table.hpp>
#include <troupe/actors/plane/addresses/travel_check.hpp>
#include <troupe/actors/plane/endpoint/partition_tracker.hpp>
#include <troupe/actors/plane/node/message_blocklist.hpp>
#include <troupe/actors/plane/node/once_table.hpp>
#include <troupe/actors/plane/node/peer_clocks.hpp>
#include <troupe/actors/plane/node/plane_node.hpp>
#include <troupe/actors/plane/node/view_feed.hpp>
#include <troupe/actors/plane/receiving/message_receiver.hpp>
#include <troupe/actors/plane/sending/message_sender.hpp>
#include <troupe/actors/plane/sending/remote_streams.hpp>
#include <troupe/actors/scheduling/thread_number.hpp>

namespace troupe {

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

/// Connects the parts that carry messages between routers and partition actors.
/// None of them knows this class. `partition_slot` makes their decisions.
///
/// Threads: any. Messages arrive on their senders' threads, frames on the
///          links', and changes of the map on the coordinator's.
class data_plane : public plane_node,
                   public std::enable_shared_from_this<data_plane> {
public:
  using router_factory = caf::actor(data_plane&, region_plane&);

  data_plane(caf::actor_system& sys, plane_listener& listener,
             router_factory* make_router);

  /// The node has its id and its links, so messages may leave.
  void attach(config cfg, link::transport& links,
              replication::replication_driver* replication = nullptr);
  /// Refuses new messages, and fails the held ones.
  void stop();
  /// Ends the routers, and releases all partitions.
  void end();
  /// Due after each `settings.tick`, unless the plane `rests`.
  void tick();
  bool rests() { return slots_.is_idle() && slots_.flow.is_idle(); }
  /// Actors that get work are scheduled on `ctx`, if there is one.
  void receive(node_id from, incarnation started, frame_kind kind,
               std::string_view frame, caf::execution_unit* ctx = nullptr);

  // -- parts ------------------------------------------------------------------

  slot_driver& slots() { return slots_; }
  region_table& regions() { return slots_.regions; }
  flow_control& flow() { return slots_.flow; }
  refusal_handler& refusals() { return slots_.refusals; }
  message_sender& sender() { return sender_; }
  remote_streams& streams() { return streams_; }
  message_receiver& receiver() { return receiver_; }
  address_book& addresses() { return addresses_; }
  outlet_table& outlets() { return outlets_; }
  travel_check& travel() { return travel_; }
  peer_clocks& peers() { return peers_; }
  partition_tracker& partitions() { return partitions_; }
  message_blocklist& blocklist() { return blocklist_; }
  view_feed& views() { return views_; }
  troupe::once_memory& once_memory() { return once_memory_; }

  // -- what the partitions of this node need besides --------------------------

  /// Carries the typed asks of this node. Its member sets it.
  calls::call_port& asks() { return *asks_; }
  void set_asks(calls::call_port& port) { asks_ = &port; }
  /// The same for the subscriptions of its actors.
  node_subscriptions& subscriptions() { return *subscriptions_; }
  void set_subscriptions(node_subscriptions& port) { subscriptions_ = &port; }
  /// Null unless spans are exported.
  tracing::tracer* tracer() const { return tracer_; }
  void set_tracer(tracing::tracer* value) { tracer_ = value; }
  replication::replication_driver* replication() const { return replication_; }
  /// There are several, so that threads do not share a reference count.
  const caf::strong_actor_ptr& gate() const {
    return gates_[thread_number() % gates_.size()];
  }
  /// No other turn in the cluster has this ID, unless by a 64-bit collision.
  turn_id new_turn() { return turn_id{last_turn_ += 2}; }
  /// For simulations: a durable partition has handled a message. May be null.
  std::function<void(partition_endpoint&)> on_handled;

  // -- regions ----------------------------------------------------------------

  /// Adds the region if it is new. A deleted region gets the new size.
  region_plane& region(const std::string& name, std::uint32_t partitions);
  region_plane* find(std::string_view name) { return regions().find(name); }
  void region_known(region_id id, const std::string& name,
                    std::uint32_t partitions, bool durable = false,
                    const region_growth& growth = {});
  /// The slots and the router remain for the next region of that name.
  void region_deleted(region_id id);
  void route_changed(partition_key key, const route& to);

private:
  void resize(region_plane& region, std::uint32_t partitions,
              bool only_if_deleted);

  router_factory* make_router_;
  replication::replication_driver* replication_ = nullptr;
  calls::call_port* asks_ = nullptr;
  node_subscriptions* subscriptions_ = nullptr;
  std::atomic<tracing::tracer*> tracer_{nullptr};
  std::array<caf::strong_actor_ptr, 8> gates_;
  std::atomic<std::uint64_t> last_turn_{1}; // odd, and so never 0

  partition_tracker partitions_;
  slot_driver slots_{*this};
  peer_clocks peers_{*this};
  address_book addresses_{slots_};
  travel_check travel_{*this, addresses_.handles()};
  remote_streams streams_{slots_, addresses_, peers_};
  message_sender sender_{slots_, streams_, travel_};
  message_receiver receiver_{slots_, addresses_, peers_};
  outlet_table outlets_;
  message_blocklist blocklist_;
  view_feed views_;
  troupe::once_memory once_memory_;
};

} // namespace troupe
