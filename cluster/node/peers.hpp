#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/link/types.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// With whom a node is linked, as its map says.
///
/// In:      the map, each time its nodes change; addresses that others tell.
/// Out:     whom to dial, and whose links end.
/// Threads: none of its own.
class peers {
public:
  /// A node that left is let go after `farewell`: until then it answers.
  peers(node_id self, boot_time farewell) : self_(self), farewell_(farewell) {}

  /// All who are to be linked now. `up`: the map shows this start so.
  std::vector<link::peer_address> update(boot_time now, const shard_map& map,
                                         bool up = true);
  /// Those whose links end now, each once.
  std::vector<node_id> let_go(boot_time now);

  /// Where it listens; good until the map has a newer start of it.
  void listens(const node_record& node, std::string address);
  /// Others know a member there that the map may lack, or show as left, or have
  /// an earlier bearer of its id. It is dialled until this node is up: it may
  /// be the leader, and not know where this one is.
  void is_member(node_id id, std::string uuid, std::string address);
  /// No earlier start of it runs: this one was met, or the one before has said
  /// goodbye. Until this node is up its map may not know that, and links dial
  /// no start that is over.
  void is_at_least(node_id id, incarnation start) { least_[id] = start; }

private:
  struct place {
    std::string uuid;
    incarnation known;
    std::string address;
    bool mapped = false; // once: so another bearer in the map is a later one
  };

  node_id self_;
  boot_time farewell_;
  std::set<node_id> linked_;
  std::map<node_id, boot_time> ends_; // of links, when
  std::map<node_id, place> heard_;
  std::map<node_id, incarnation> least_;
};

/// Why who says hello is not let in. `known`: who has its id in the map; null:
/// nobody, since the map is behind a newcomer. `up`: as its hello says.
std::optional<link::refusal> refuse_stranger(const link::identity& who,
                                             const node_record* known,
                                             bool up = false);

} // namespace troupe
