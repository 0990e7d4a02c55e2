#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/coordinator/outages.hpp>

namespace troupe {

/// How many durable partitions each node keeps, or is getting.
using copy_counts = std::map<node_id, std::size_t>;

copy_counts count_copies(const shard_map& map);

/// Which node is to get a copy of one partition, and which is to give one up.
/// Only those of `copies` get any. "Few" and "most" are by the nodes' weights.
struct keeper_choice {
  const keeper_places& places;
  partition_key key;
  const assignment& now; // has keepers
  const copy_counts& copies;
  const outage_set& outages; // as its owner says

  /// Of the nodes that may get a copy from its owner, and are not `closed`,
  /// those with room that suit the partition best are its next owners: of them
  /// one in a zone with the fewest that `stay`, and of those the one with the
  /// fewest copies. None: nobody.
  node_id emptiest(const std::vector<node_id>& stay,
                   const std::function<bool(node_id)>& closed = {}) const;

  /// A node that spreads the keepers better over zones if it takes the place of
  /// one from the fullest, and suits the partition as well. None: there is
  /// none.
  node_id spreader(const std::function<bool(node_id)>& closed) const;

  /// Of too many keepers: one that is not up, or not for the owner; else one
  /// that goes, or is full, or suits the region or the partition least, is in
  /// the fullest zone, and has the most copies.
  node_id spare(const std::vector<node_id>& nodes) const;

  /// One of the `willing` with few copies, and the keeper that would be `spare`
  /// beside it, has a tenth more than it would have then, and is in a zone with
  /// no fewer. None: there are none.
  struct exchange {
    node_id from;
    node_id to;
  };
  exchange leveller(const std::set<node_id>& willing) const;
};

} // namespace troupe
