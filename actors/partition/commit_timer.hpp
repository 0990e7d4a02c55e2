#pragma once

#include <atomic>
#include <cstdint>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/endpoint/region_context.hpp>

namespace troupe::replication {

/// Times sampled log entries of one partition until they are committed, one at
/// a time. Samples that are due meanwhile add their weight to the running one;
/// skipping them would hide slow commits.
///
/// Threads: the partition's calls `written`, and any calls `committed`.
class commit_timer {
public:
  void written(std::uint64_t index, const region_context& region) {
    if (!region.meter.commit.is_due()) [[likely]]
      return;
    auto now = region.plane->now();
    weight_ += region.meter.commit.begin_sample(now);
    if (index_ == none) {
      began_ = now;
      index_ = index;
    }
  }

  void committed(std::uint64_t index, const region_context& region) {
    if (index < index_) [[likely]]
      return;
    region.meter.commit.histogram.add(region.plane->now() - began_.load(),
                                      weight_.exchange(0));
    index_ = none;
  }

private:
  static constexpr auto none = ~std::uint64_t{0};

  std::atomic<std::uint64_t> index_{none};
  std::atomic<boot_time> began_{};
  std::atomic<std::uint32_t> weight_{0};
};

} // namespace troupe::replication
