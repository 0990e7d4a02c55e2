#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <random>

#include <troupe/actors/plane/meters/sampled_latency.hpp>

namespace troupe {

/// Holds the start times of sampled operations, so that messages need no field
/// for them. An id is not 0, and is unique among the unfinished operations.
///
/// Of two samples for one slot, one is drawn by weight and gets both weights.
/// So a stuck partition that fills the table does not bias the others' figures.
///
/// Threads: any.
class stopwatch_table {
public:
  explicit stopwatch_table(const std::function<boot_time()>& clock)
      : clock_(clock) {}

  /// Call it if `latency.is_due()`.
  void start(std::uint64_t id, sampled_latency& latency);
  /// Call it for every operation.
  void stop(std::uint64_t id) {
    if (ids_[slot_of(id)].load(std::memory_order_relaxed) == id) [[unlikely]]
      record(id);
  }

private:
  static constexpr unsigned slot_bits = 8;
  struct sample {
    latency_histogram* histogram = nullptr;
    boot_time began{};
    std::uint32_t weight = 0;
  };

  static std::size_t slot_of(std::uint64_t id) {
    return id * 0x9e3779b97f4a7c15 >> (64 - slot_bits);
  }
  void record(std::uint64_t id);

  const std::function<boot_time()>& clock_;
  std::mutex mutex_; // guards writes of `ids_`, and the rest
  std::minstd_rand random_;
  std::array<std::atomic<std::uint64_t>, 1u << slot_bits> ids_{};
  std::array<sample, 1u << slot_bits> samples_{};
};

} // namespace troupe
