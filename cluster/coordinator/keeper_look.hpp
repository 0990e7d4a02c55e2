#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include <troupe/cluster/coordinator/keeper_choice.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

/// One look at the keepers of all durable partitions. Of many it takes a piece
/// at a time: others wait for their echoes meanwhile.
///
/// Threads: none of its own.
struct keeper_look {
  static constexpr std::size_t piece_max = 8192;

  struct range {
    const region_record* region;
    partition_id begin;
    partition_id end;
  };

  log_index version;     // of the map when it began
  bool at_zones = false; // keepers are spread over them
  bool any_learns = false;
  bool any_changes = false;
  std::optional<copy_counts> copies = {}; // counted when somebody needs one
  std::vector<node_id> full = {};         // nodes whose disks are
  std::size_t seen = 0;                   // partitions, so far
  std::optional<partition_key> next = partition_key{}; // none: it has ended
  // Of the region whose turn it is.
  bool spreads = false;
  std::size_t keepers_min = 0;

  void turn_to(const region_record& region, const shard_map& map) {
    spreads = at_zones && keeper_places{map.nodes(), region}.has_zones();
    keepers_min = map.keepers_min(region);
  }

  std::vector<range> next_piece(const shard_map& map) {
    std::vector<range> out;
    auto from = next.value_or(partition_key{});
    next.reset();
    auto room = piece_max;
    const auto& regions = map.regions();
    for (auto i = regions.lower_bound(from.region); i != regions.end(); ++i) {
      const auto& [id, region] = *i;
      const partition_id begin = id == from.region ? from.partition : 0;
      if (!region.settings.durable() || begin >= region.partitions.size())
        continue;
      auto count = std::min(room, region.partitions.size() - begin);
      auto end = static_cast<partition_id>(begin + count);
      out.push_back({&region, begin, end});
      room -= count;
      seen += count;
      if (end < region.partitions.size()) {
        next = partition_key{id, end};
        break;
      }
    }
    return out;
  }
};

} // namespace troupe
