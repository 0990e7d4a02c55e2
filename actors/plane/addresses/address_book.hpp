#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>

#include <caf/actor.hpp>

#include <troupe/actors/payload/handle_codec.hpp>
#include <troupe/actors/plane/addresses/remote_replies.hpp>
#include <troupe/actors/plane/addresses/sender_table.hpp>
#include <troupe/cluster/ids.hpp>

namespace troupe {

class plane_node;
class slot_driver;

/// Gives actors their addresses, resolves addresses to stand-ins, and ends a
/// monitored stand-in with its actor or that actor's node.
///
/// Threads: any.
class address_book {
public:
  explicit address_book(slot_driver& slots);

  sender_table& senders() { return *senders_; }
  remote_replies& replies() { return replies_; }
  /// As in `sender_table`.
  caf::strong_actor_ptr stand_in(node_start origin, std::uint64_t sender) {
    return senders_->stand_in(slots_, *this, origin, sender);
  }

  /// Throws `std::logic_error` before the node has started.
  Address address_of(const caf::strong_actor_ptr& actor);
  /// A stand-in, also for an actor of this node.
  caf::strong_actor_ptr resolve(const Address& address);
  handle_codec* handles() { return handles_.get(); }

  /// Takes `shard_map::ended_starts`.
  void set_ended_starts(std::map<node_id, incarnation> ended);
  /// As far as this node knows, that start is over or is counted as down.
  bool is_gone(node_start node) const;

  // -- monitors ---------------------------------------------------------------

  /// Somebody has attached to the stand-in of this actor.
  void monitor(node_start home, std::uint64_t actor);
  /// Repeats the requests that a link may have lost, or could not carry yet.
  void monitor_again(node_id home);
  void on_monitor(node_start from, std::string_view frame);
  void on_down(node_id from, std::string_view frame);
  /// Learns of the exits of the actors that `sender_table::mark_subscriber`
  /// names. Set it before the first of them.
  std::function<void(std::uint64_t actor)> on_subscriber_exit;

private:
  class codec;

  node_start self() const;
  void watch(node_start watcher, node_start home, std::uint64_t actor);
  void actor_ended(std::uint64_t actor, const sender_table::watchers& who,
                   const caf::error& reason);
  void send_down(node_start to, node_start home, std::uint64_t actor,
                 const caf::error& reason);

  plane_node& node_;
  slot_driver& slots_;
  const std::shared_ptr<sender_table> senders_ =
      std::make_shared<sender_table>();
  remote_replies replies_{slots_, *this};
  std::shared_ptr<handle_codec> handles_;
  mutable std::mutex mutex_;
  std::map<node_id, incarnation> ended_; // guarded
};

} // namespace troupe
