#pragma once

#include <array>
#include <atomic>

#include <troupe/cluster/load/latency.hpp>

namespace troupe {

/// A histogram of sampled durations.
///
/// Threads: any, without a lock.
class latency_histogram final : public latency_sink {
public:
  void add(boot_time duration, std::uint32_t weight) override;

  latency_counts counts() const;
  double seconds() const { return seconds_.load(std::memory_order_relaxed); }

private:
  std::array<std::atomic<std::uint64_t>, latency_counts{}.size()> counts_{};
  std::atomic<double> seconds_{0};
};

} // namespace troupe
