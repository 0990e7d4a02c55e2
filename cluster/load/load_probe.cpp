#include <troupe/cluster/load/load_probe.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

std::uint32_t load_sampler::finish(boot_time now, boot_time took) {
  using namespace std::chrono_literals;
  constexpr boot_time work_per_sample = 200us;
  constexpr std::int64_t interval_ms = 1000;
  constexpr std::int64_t stride_max = 256;
  auto now_ms = static_cast<std::uint32_t>(now / 1ms);
  std::int64_t elapsed_ms = now_ms - std::exchange(last_ms_, now_ms);
  auto mean = std::clamp<std::int64_t>(
      std::min(work_per_sample / std::max(took, 1ns),
               stride_ * interval_ms / std::max<std::int64_t>(elapsed_ms, 1)),
      1, std::min<std::int64_t>(stride_max, std::int64_t{16} * stride_));
  // A fixed stride could follow a period in the calls.
  auto noise =
      (static_cast<std::uint64_t>(now.count()) + stride_) * 0x9e3779b97f4a7c15
      >> 48;
  countdown_ = static_cast<std::uint16_t>(
      (mean + 1) / 2 + static_cast<std::int64_t>(noise) % mean);
  return std::exchange(stride_, countdown_);
}

load_sample::load_sample(load_sampler& sampler, load_sink& sink,
                         partition_key partition, std::string_view key,
                         latency_sink& durations)
    : sampler_(sampler),
      sink_(sink),
      durations_(durations),
      partition_(partition),
      key_(key.substr(0, measured_key_bytes_max)),
      began_(sink.now()) {
}

load_sample::~load_sample() {
  auto now = sink_.now();
  auto calls = sampler_.finish(now, now - began_);
  durations_.add(now - began_, calls);
  sink_.add(partition_, key_, calls, calls * (now - began_));
}

} // namespace troupe
