#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <troupe/cluster/load/latency.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Longer keys are reported by their prefix.
inline constexpr std::size_t measured_key_bytes_max = 256;

/// A node's clock, and the receiver of its samples.
class load_sink {
public:
  virtual boot_time now() const = 0;
  /// One sample stands for `calls` calls, which together took `time`.
  virtual void add(partition_key partition, std::string_view key,
                   std::uint32_t calls, boot_time time) = 0;

protected:
  ~load_sink() = default;
};

/// Chooses the calls of one partition that are timed: all slow or rare ones,
/// and few of those that are fast and frequent. The others cost a decrement.
class load_sampler {
public:
  bool is_due() { return --countdown_ == 0 && stride_ > 0; }
  void disable() { stride_ = 0; }
  /// Returns the number of calls that the finished sample stands for.
  std::uint32_t finish(boot_time now, boot_time took);

private:
  std::uint16_t countdown_ = 1;
  std::uint16_t stride_ = 1;
  std::uint32_t last_ms_ = 0;
};

/// Times one call, from its construction to its destruction.
class load_sample {
public:
  load_sample(load_sampler& sampler, load_sink& sink, partition_key partition,
              std::string_view key, latency_sink& durations);
  load_sample(const load_sample&) = delete;
  load_sample& operator=(const load_sample&) = delete;
  ~load_sample();

private:
  load_sampler& sampler_;
  load_sink& sink_;
  latency_sink& durations_;
  partition_key partition_;
  std::string key_;
  boot_time began_;
};

/// All that a partition of entities needs to measure itself.
struct load_probe {
  load_sink& sink;
  partition_key partition;
  std::function<latency_sink&(std::string_view type)> durations_of;
  load_sampler sampler{};
};

} // namespace troupe
