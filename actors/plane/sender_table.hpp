#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include <caf/actor_control_block.hpp>
#include <caf/fwd.hpp>

#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/ids.hpp>

namespace troupe {

class data_plane;

/// Who sends across nodes: actors here that asked elsewhere, by their ids, and
/// stand-ins here for those that ask from elsewhere.
///
/// Threads: any number at once.
class sender_table : public std::enable_shared_from_this<sender_table> {
public:
  sender_table();

  /// The stand-in for an actor of that start of a node. 0: nobody in
  /// particular.
  caf::strong_actor_ptr stand_in(caf::actor_system& sys, data_plane& plane,
                                 node_start origin, std::uint64_t sender);

  /// That start of a node is over, and those before: so are their stand-ins.
  void end_stand_ins(node_id node, incarnation upto);

  /// An actor here sent something to another node: what that sends back finds
  /// it, by the number that is returned, for as long as it lives.
  std::uint64_t remember(const caf::actor_system& ours,
                         const caf::strong_actor_ptr& who);
  /// None: it is gone, or never sent anything.
  caf::strong_actor_ptr find(std::uint64_t sender);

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

  /// So that threads seldom meet.
  struct part {
    using stand_in_map =
        std::unordered_map<stand_in_key, caf::strong_actor_ptr, stand_in_hash>;
    small_mutex mutex;
    stand_in_map stand_ins;
    stand_in_map::value_type* last = nullptr; // of them: many come in a row
    std::size_t in_use = 0;                   // of them, at the last sweep
    std::unordered_map<std::uint64_t, caf::weak_actor_ptr> senders;

    template <class F>
    void take_out(std::vector<caf::strong_actor_ptr>& to, F which);
  };
  part& part_of(std::uint64_t sender) { return parts_[sender % parts_.size()]; }

  const std::uint64_t serial_;
  std::array<part, 16> parts_;
};

} // namespace troupe
