#include <troupe/actors/plane/latency_histogram.hpp>

#include <algorithm>

namespace troupe {

void latency_histogram::add(boot_time duration, std::uint32_t weight) {
  auto seconds = std::max(0.0, std::chrono::duration<double>{duration}.count());
  auto& bounds = latency_bucket_bounds;
  counts_[std::ranges::lower_bound(bounds, seconds) - bounds.begin()].fetch_add(
      weight, std::memory_order_relaxed);
  seconds_.fetch_add(seconds * weight, std::memory_order_relaxed);
}

latency_counts latency_histogram::counts() const {
  latency_counts out;
  std::copy(counts_.begin(), counts_.end(), out.begin());
  return out;
}

} // namespace troupe
