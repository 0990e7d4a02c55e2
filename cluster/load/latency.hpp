#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// The upper bounds of the buckets in seconds. An unbounded bucket follows.
inline constexpr std::array latency_bucket_bounds{
    0.000'001, 0.000'005, 0.000'025, 0.000'1, 0.000'25, 0.000'5, 0.001,
    0.002'5,   0.005,     0.01,      0.025,   0.05,     0.1,     0.25,
    0.5,       1.0,       2.5,       5.0,     30.0};

using latency_counts =
    std::array<std::uint64_t, latency_bucket_bounds.size() + 1>;

struct latency_buckets {
  latency_counts counts{};
  std::array<double, latency_counts{}.size()> seconds{}; // the sum in each

  void add(const latency_buckets& other);
  latency_buckets since(const latency_buckets& earlier) const;
  std::uint64_t total() const;
  /// In seconds, interpolated around the mean of its bucket, because timeouts
  /// gather at one value. None if all counts are zero.
  std::optional<double> quantile(double fraction) const;

  friend bool operator==(const latency_buckets&,
                         const latency_buckets&) = default;
};

class latency_sink {
public:
  /// The sample stands for `weight` operations.
  virtual void add(boot_time duration, std::uint32_t weight) = 0;

protected:
  ~latency_sink() = default;
};

} // namespace troupe
