#include <troupe/cluster/load/latency.hpp>

#include <algorithm>
#include <numeric>

namespace troupe {

void latency_buckets::add(const latency_buckets& other) {
  for (std::size_t i = 0; i < counts.size(); ++i) {
    counts[i] += other.counts[i];
    seconds[i] += other.seconds[i];
  }
}

latency_buckets latency_buckets::since(const latency_buckets& earlier) const {
  auto out = *this;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    out.counts[i] -= earlier.counts[i];
    out.seconds[i] -= earlier.seconds[i];
  }
  return out;
}

std::uint64_t latency_buckets::total() const {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::optional<double> latency_buckets::quantile(double fraction) const {
  if (total() == 0)
    return std::nullopt;
  auto rank = fraction * static_cast<double>(total());
  double lower = 0;
  for (std::size_t i = 0; i < latency_bucket_bounds.size(); ++i) {
    auto count = static_cast<double>(counts[i]);
    auto upper = latency_bucket_bounds[i];
    if (count > 0 && rank <= count) {
      auto mean = std::clamp(seconds[i] / count, lower, upper);
      auto spread = std::min(mean - lower, upper - mean);
      return mean + spread * (2 * rank / count - 1);
    }
    rank -= count;
    lower = upper;
  }
  return std::max(lower,
                  seconds.back()
                      / std::max(1.0, static_cast<double>(counts.back())));
}

} // namespace troupe
