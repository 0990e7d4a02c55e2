#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/map/assignment.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Nodes on which partitions have lately failed to start, as with a program
/// that cannot read what they have stored. Others take these, so nothing else
/// shows it before all nodes have that program.
///
/// In:      each partition that changed; on every node.
/// Threads: none of its own.
class failed_starts {
public:
  struct row {
    node_id node;
    region_id region;
    std::size_t partitions = 0; // that have not run there since
    std::string failure;        // the last one
    bool others_start = false;  // one has there, after that
  };

  /// By the wall clock: a node that starts applies old entries again.
  void failed(partition_key key, const assignment& a) {
    auto& one = all_[{key.region, a.target}];
    if (one.is_over(a.stage_time_us))
      one.partitions.clear();
    one.partitions.insert(key.partition);
    one.failure = a.failure ? *a.failure : "";
    one.at_us = a.stage_time_us;
    one.others_start = false;
  }
  void started(partition_key key, node_id on) {
    if (auto one = all_.find({key.region, on}); one != all_.end()) {
      one->second.partitions.erase(key.partition);
      one->second.others_start = true;
    }
  }
  /// It is gone, or quarantined: no node is to blame.
  void forget(partition_key key) {
    for (auto i = all_.lower_bound({key.region, {}});
         i != all_.end() && i->first.first == key.region; ++i)
      i->second.partitions.erase(key.partition);
  }
  /// Its process has ended: the next may be of another program.
  void lost(node_id node) {
    std::erase_if(all_, [&](auto& one) { return one.first.second == node; });
  }

  /// Of the last five minutes. The leader tries a node that lacks its share
  /// more often.
  std::vector<row> recent(std::uint64_t time_us) const {
    std::vector<row> out;
    for (const auto& [where, one] : all_)
      if (!one.partitions.empty() && !one.is_over(time_us))
        out.push_back({where.second, where.first, one.partitions.size(),
                       one.failure, one.others_start});
    return out;
  }

private:
  struct record {
    std::set<partition_id> partitions;
    std::string failure;
    std::uint64_t at_us = 0;
    bool others_start = false;

    bool is_over(std::uint64_t time_us) const {
      return time_us > at_us + 300'000'000;
    }
  };
  std::map<std::pair<region_id, node_id>, record> all_;
};

} // namespace troupe
