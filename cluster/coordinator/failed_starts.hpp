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

/// Recent start failures by node, for example of a program that cannot read the
/// stored state. Other nodes take over those partitions, so the problem would
/// otherwise stay hidden until all nodes run that program.
///
/// In:      each partition that changed; on every node.
/// Threads: none of its own.
class failed_starts {
public:
  struct row {
    node_id node;
    region_id region;
    std::size_t partitions = 0; // failed and have not run there since
    std::string failure;        // the last one
    bool others_start = false;  // a partition has started there since
  };

  /// Uses the entry's wall-clock time, as a starting node replays old entries.
  void failed(partition_key key, const assignment& a) {
    auto& one = all_[{key.region, a.target}];
    if (one.is_expired(a.stage_time_us))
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
  /// The partition is removed or quarantined, so no node is at fault.
  void forget(partition_key key) {
    for (auto i = all_.lower_bound({key.region, {}});
         i != all_.end() && i->first.first == key.region; ++i)
      i->second.partitions.erase(key.partition);
  }
  /// The node's process has ended. The next one may run another program.
  void lost(node_id node) {
    std::erase_if(all_, [&](auto& one) { return one.first.second == node; });
  }

  /// The failures of the last five minutes. The leader retries a node that
  /// lacks its share of partitions more often than that.
  std::vector<row> recent(std::uint64_t time_us) const {
    std::vector<row> out;
    for (const auto& [where, one] : all_)
      if (!one.partitions.empty() && !one.is_expired(time_us))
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

    bool is_expired(std::uint64_t time_us) const {
      return time_us > at_us + 300'000'000;
    }
  };
  std::map<std::pair<region_id, node_id>, record> all_;
};

} // namespace troupe
