#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Decides when to compact a key range whose deleted entries slow scans down.
///
/// Threads: any.
class tombstone_ranges {
public:
  using time = std::chrono::steady_clock::time_point;

  struct range {
    std::string first;
    std::string last;
    std::uint64_t cost = 0; // in skipped entries
  };

  /// Beyond this the oldest range is forgotten. Scans find it again.
  static constexpr std::size_t ranges_max = 256;

  static bool is_dense(std::uint64_t deleted, std::uint64_t live) {
    return deleted >= 512 + 2 * live;
  }

  /// A scan has skipped so many entries. It takes three scans or more to make
  /// a range due.
  void skipped(std::string_view first, std::string_view last,
               std::uint64_t count);
  /// Makes the range due.
  void purged(std::string_view first, std::string_view last);

  std::optional<range> take_due(time now);
  /// Starts a pause, so that compactions take at most a tenth of the time.
  void compacted(time began, time now);

private:
  static constexpr std::uint64_t cost_due = 90'000;

  void add(std::string_view first, std::string_view last, std::uint64_t cost);

  std::mutex mutex_; // guards the rest
  std::deque<range> ranges_;
  time paused_until_{};
};

} // namespace troupe::storage
