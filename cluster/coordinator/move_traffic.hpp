#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// How many moves are under way, by node and by way, and where there is room
/// for another.
///
/// A partition that does not end for long waits for what it asked others. It
/// leaves room for those of a node that is emptied; who only balances can wait.
///
/// Threads: none of its own.
class move_traffic {
public:
  struct load {
    std::uint32_t moves = 0;
    std::uint32_t lingering = 0; // of them
  };

  /// `moves_max`: of a node.
  explicit move_traffic(std::uint32_t moves_max) : moves_max_(moves_max) {}

  void add(node_id from, node_id to, load more) {
    auto grow = [&](load& x) {
      x.moves += more.moves;
      x.lingering += more.lingering;
    };
    grow(ways_[{from, to}]);
    grow(nodes_[from]);
    if (to != from)
      grow(nodes_[to]);
  }
  /// Moves that lack replicas until a node is started have a separate limit.
  void add_stuck() { ++stuck_; }
  bool has_room_for_stuck() const { return stuck_ < moves_max_; }
  /// More are to go that way.
  void plan(node_id from, node_id to) { planned_[from].insert(to); }

  bool has_room(node_id from, node_id to, bool drains) {
    auto lingering = [&](const load& x) { return drains ? x.lingering : 0; };
    auto full = [&](const load& x) {
      return x.moves - std::min(x.moves, lingering(x)) >= moves_max_;
    };
    auto& way = ways_[{from, to}];
    return !full(nodes_[from]) && !full(nodes_[to])
           && way.moves < share_of_way(from) + lingering(way);
  }

private:
  // One way that is cut takes no room from others that have any left.
  std::size_t share_of_way(node_id from) {
    auto ways = std::max<std::size_t>(1, planned_[from].size());
    return (moves_max_ + ways - 1) / ways;
  }

  std::uint32_t moves_max_;
  std::uint32_t stuck_ = 0;
  std::map<node_id, load> nodes_;
  std::map<std::pair<node_id, node_id>, load> ways_; // by (from, to)
  std::map<node_id, std::set<node_id>> planned_;     // by where they are
};

} // namespace troupe
