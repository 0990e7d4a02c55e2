#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include <caf/actor_control_block.hpp>
#include <caf/fwd.hpp>

#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/rare.hpp>

namespace troupe {

class address_book;
class slot_driver;

/// Who sends across nodes: actors here that asked elsewhere, by their ids, and
/// stand-ins here for those that ask from elsewhere.
///
/// Threads: any number at once.
class sender_table : public std::enable_shared_from_this<sender_table> {
public:
  sender_table();

  /// The stand-in for an actor of that start of a node. 0: nobody in
  /// particular.
  caf::strong_actor_ptr stand_in(slot_driver& slots, address_book& addresses,
                                 node_start origin, std::uint64_t sender);

  /// That start of a node is over, and those before: so are their stand-ins.
  void end_stand_ins(node_id node, incarnation upto);
  void end_stand_in(node_start origin, std::uint64_t sender, caf::error reason);
  std::vector<std::pair<node_start, std::uint64_t>> monitored_stand_ins();

  /// An actor here sent something to another node: what that sends back finds
  /// it, by the number that is returned, for as long as it lives.
  std::uint64_t remember(const caf::actor_system& ours,
                         const caf::strong_actor_ptr& who);
  /// None: it is gone, or never sent anything.
  caf::strong_actor_ptr find(std::uint64_t sender);

  /// Who must learn of a remembered actor's exit.
  struct watchers {
    rare<std::vector<node_start>> nodes; // that monitor it
    bool is_subscriber = false;
  };
  using exit_handler = std::function<void(
      std::uint64_t sender, const watchers& who, const caf::error& reason)>;
  /// Call it before any other function. The handler runs in the ending actor.
  void report_exits(exit_handler handler) { on_exit_ = std::move(handler); }
  /// These two return false if the actor has ended.
  bool add_watcher(std::uint64_t sender, node_start node);
  bool mark_subscriber(std::uint64_t sender);

private:
  struct stand_in_key {
    node_start origin;
    std::uint64_t sender;
    friend bool operator==(const stand_in_key&, const stand_in_key&) = default;
  };
  struct stand_in_hash {
    std::size_t operator()(const stand_in_key& x) const {
      return (x.sender * 64 + x.origin.node.value) * 0x9e3779b97f4a7c15u
             ^ x.origin.started.value;
    }
  };

  struct known_sender : watchers {
    caf::weak_actor_ptr actor;
  };
  /// So that threads seldom meet.
  struct part {
    using stand_in_map =
        std::unordered_map<stand_in_key, caf::strong_actor_ptr, stand_in_hash>;
    small_mutex mutex;
    stand_in_map stand_ins;
    stand_in_map::value_type* last = nullptr; // of them: many come in a row
    std::size_t in_use = 0;                   // of them, at the last sweep
    std::unordered_map<std::uint64_t, known_sender> senders;

    template <class F>
    void take_out(std::vector<caf::strong_actor_ptr>& to, F which);
  };
  part& part_of(std::uint64_t sender) { return parts_[sender % parts_.size()]; }

  void forget(std::uint64_t sender, const caf::error& reason);

  const std::uint64_t serial_;
  exit_handler on_exit_;
  std::array<part, 16> parts_;
};

} // namespace troupe
