#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>

#include <caf/actor.hpp>

#include <troupe/actors/payload/handle_codec.hpp>
#include <troupe/actors/plane/sender_table.hpp>
#include <troupe/cluster/ids.hpp>

namespace troupe {

class data_plane;
class rundown;

/// Gives actors their addresses, resolves addresses to stand-ins, and ends a
/// monitored stand-in with its actor or that actor's node.
///
/// Threads: any.
class address_book {
public:
  explicit address_book(data_plane& plane);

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

  data_plane& plane_;
  std::shared_ptr<handle_codec> handles_;
  mutable std::mutex mutex_;
  std::map<node_id, incarnation> ended_; // guarded
};

} // namespace troupe
