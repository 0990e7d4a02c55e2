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

  latency_buckets buckets() const;
  latency_counts counts() const { return buckets().counts; }
  double seconds() const;

private:
  std::array<std::atomic<std::uint64_t>, latency_counts{}.size()> counts_{};
  std::array<std::atomic<double>, latency_counts{}.size()> seconds_{};
};

} // namespace troupe
