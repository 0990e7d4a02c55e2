#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include <troupe/actors/plane/meters/latency_histogram.hpp>

namespace troupe {

/// Chooses operations to time: all while they are rare, and a random sample of
/// a few hundred per second otherwise. A sample's weight is the inverse of its
/// probability, so the histogram estimates all operations.
///
/// Threads: any.
class sampled_latency {
public:
  latency_histogram histogram;

  /// Costs no clock read and no write to shared memory.
  bool is_due() const {
    random_ = random_ * 1'664'525 + 1'013'904'223;
    return random_ <= threshold_.load(std::memory_order_relaxed);
  }

  /// After `is_due`: returns the sample's weight, and adapts the probability.
  std::uint32_t begin_sample(boot_time now) {
    using namespace std::chrono_literals;
    std::uint32_t weight = always / threshold_;
    auto gap = now - last_sample_.exchange(now);
    if (gap < 1ms && weight < weight_max)
      threshold_ = always / (2 * weight);
    else if (gap > 10ms)
      threshold_ = always / std::max(1u, gap > 1s ? 1 : weight / 2);
    return weight;
  }

  /// Call it periodically. Otherwise the low probability of a burst would hide
  /// the rare operations that follow it.
  void reset_probability() { threshold_ = always; }

private:
  static constexpr std::uint32_t always = ~std::uint32_t{0};
  static constexpr std::uint32_t weight_max = 4096;
  static inline thread_local std::uint32_t random_ = 0;

  std::atomic<std::uint32_t> threshold_{always};
  std::atomic<boot_time> last_sample_{};
};

} // namespace troupe
