#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <utility>
#include <vector>

#include "accounts.hpp"

namespace troupe::test {

/// A durable region and one in memory, with money in each partition that runs.
class two_regions : public testing::cluster {
public:
  two_regions(const testing::cluster_options& how, region_options durable,
              region_options in_memory)
      : cluster{how.nodes.size(), how},
        traits_(how.nodes),
        regions_{spawn_region("bank", account,
                              with(durability::replicated, std::move(durable))),
                 spawn_region("cache", account,
                              with(durability::none, std::move(in_memory)))} {
    settle();
    for (const auto& one : regions_)
      for (partition_id p = 0; p < one.partitions(); ++p)
        if (one.owner(p)) {
          one.ask<Total>(0, to_partition{p, "alice"}, add(3));
          paid_.push_back({one, p, {}});
        }
    run_for(std::chrono::milliseconds{1500});
  }

  const testing::region& bank() const { return regions_[0]; }

  /// None runs into the limit `drain`, or waits for `restart_grace`.
  void stop_in_turn(const std::vector<std::size_t>& nodes) {
    for (auto node : nodes) {
      CAPTURE(node);
      auto began = now();
      stop(node);
      CHECK(now() - began < cluster_settings{}.restart_grace);
    }
  }

  /// Pays into each partition through this node, and does not wait.
  void pay(std::size_t by) {
    for (auto& one : paid_)
      one.later.push_back(
          one.region.request(by, to_partition{one.partition, "alice"}, add(1)));
  }

  /// Starts all, or others in their place.
  void check_money() {
    std::vector<testing::node_traits> left;
    std::size_t any = 0;
    for (std::size_t node = 0; node < size(); ++node)
      try {
        if (!running(node))
          start(node);
        any = node;
      } catch (const std::logic_error&) {
        left.push_back(traits_.at(node));
      }
    for (const auto& one : left)
      add_node(one);
    settle();
    for (const auto& one : paid_)
      check(one, any);
  }

private:
  struct paid {
    testing::region region;
    partition_id partition;
    std::vector<testing::answer> later;
  };

  static void check(const paid& what, std::size_t by) {
    CAPTURE(what.region.name(), what.partition);
    std::int64_t least = 3;
    std::int64_t unknown = 0;
    for (const auto& one : what.later) {
      least += one.ok() ? 1 : 0;
      unknown += one.code() == errc::outcome_unknown ? 1 : 0;
    }
    auto has =
        what.region
            .ask<Total>(by, to_partition{what.partition, "alice"}, Total{})
            .value();
    CHECK(has >= least);
    CHECK(has <= least + unknown);
  }

  static region_options with(durability kind, region_options x) {
    x.durability = kind;
    return x;
  }

  std::vector<testing::node_traits> traits_;
  std::array<testing::region, 2> regions_;
  std::vector<paid> paid_;
};

} // namespace troupe::test
