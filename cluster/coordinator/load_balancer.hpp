#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include <troupe/cluster/coordinator/load_table.hpp>
#include <troupe/cluster/placement/load.hpp>
#include <troupe/cluster/placement/planner.hpp>

namespace troupe {

/// Plans regions with the strategy `load`: supplies the measurements, keeps
/// moves within their budget, and explains them.
///
/// Threads: none of its own.
class load_balancer {
public:
  explicit load_balancer(const load_table& table) : table_(table) {}

  /// True at intervals, when the regions should be planned again.
  bool is_due(boot_time now);
  plan_result plan(boot_time now, region_id region, placement_input in,
                   const load_strategy& strategy) const;
  /// A move with one of the plan's `reasons` has begun.
  void moved(boot_time now, partition_key key);
  void forget(region_id region) { spent_.erase(region); }

private:
  struct expense {
    boot_time at;
    std::uint64_t bytes;
  };

  void measure(boot_time now, region_id region, placement_input& in) const;
  std::vector<planned_move> affordable(boot_time now, region_id region,
                                       std::vector<planned_move> moves,
                                       load_strategy::options limits) const;

  const load_table& table_;
  std::map<region_id, std::deque<expense>> spent_; // in the last minute
  boot_time next_round_{0};
  boot_time settles_at_{0};
};

} // namespace troupe
