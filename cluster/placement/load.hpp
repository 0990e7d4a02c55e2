#pragma once

#include <cstdint>

#include <troupe/cluster/placement/strategy.hpp>

namespace troupe {

/// Evens out measured load with few moves.
///
/// A node is relieved only if it exceeds the mean by `tolerance` and by more
/// than its noise, and only if the result is clearly better. It is then brought
/// close to the mean, so that it takes a real change to cause the next move.
/// Without measurements, partitions move only to fill an empty node.
class load_strategy final : public placement_strategy {
public:
  struct options {
    std::uint64_t tolerance_percent = 8;
    /// The leader applies these two. 0 moves: a tenth of the region's
    /// partitions, and at least 60.
    std::uint64_t moves_per_minute = 0;
    std::uint64_t mib_per_minute = 1024;
  };

  static strategy_result make(const strategy_options& given);
  explicit load_strategy(options values) : options_(values) {}

  std::string_view name() const override { return "load"; }
  std::vector<node_id> place(const placement_input& in) const override;
  bool improves() const override { return true; }
  const options& limits() const { return options_; }

private:
  options options_;
};

} // namespace troupe
