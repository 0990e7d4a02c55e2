#include <troupe/cluster/load/latency.hpp>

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

} // namespace troupe
