#include <troupe/cluster/load/latency_histogram.hpp>

#include <algorithm>
#include <numeric>

namespace troupe {

std::optional<double> quantile(const latency_counts& counts, double fraction) {
  auto total = std::accumulate(counts.begin(), counts.end(), 0.0);
  if (total == 0)
    return std::nullopt;
  auto rank = fraction * total;
  double lower = 0;
  for (std::size_t i = 0; i < latency_bucket_bounds.size(); ++i) {
    auto count = static_cast<double>(counts[i]);
    if (count > 0 && rank <= count)
      return lower + (latency_bucket_bounds[i] - lower) * rank / count;
    rank -= count;
    lower = latency_bucket_bounds[i];
  }
  return lower;
}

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
