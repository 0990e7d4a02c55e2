#include <troupe/actors/plane/meters/latency_histogram.hpp>

#include <algorithm>
#include <numeric>

namespace troupe {

void latency_histogram::add(boot_time duration, std::uint32_t weight) {
  auto seconds = std::max(0.0, std::chrono::duration<double>{duration}.count());
  auto& bounds = latency_bucket_bounds;
  auto bucket = std::ranges::lower_bound(bounds, seconds) - bounds.begin();
  counts_[bucket].fetch_add(weight, std::memory_order_relaxed);
  seconds_[bucket].fetch_add(seconds * weight, std::memory_order_relaxed);
}

latency_buckets latency_histogram::buckets() const {
  latency_buckets out;
  std::copy(counts_.begin(), counts_.end(), out.counts.begin());
  std::copy(seconds_.begin(), seconds_.end(), out.seconds.begin());
  return out;
}

double latency_histogram::seconds() const {
  return std::accumulate(seconds_.begin(), seconds_.end(), 0.0);
}

} // namespace troupe
