#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace troupe::entities {

/// Slows the copy and the purge of a split while the partition has other work.
/// A page costs the logs and stores of both halves many times what it costs the
/// actor, so the pauses are long. A pass must outrun the new records, however,
/// or it would never reach the end of a table that is ordered by time.
class split_pacer {
public:
  using time = std::chrono::nanoseconds;

  explicit split_pacer(std::size_t page_records)
      : page_credit_((page_records + 1) / 2) {}

  void served(time now) { busy_until_ = now + std::chrono::milliseconds{250}; }

  void worked(time began, time ended, std::uint64_t insertions) {
    outrun_ = std::min(outrun_ + page_credit_, insertions);
    constexpr time pause_max = std::chrono::milliseconds{40};
    if (ended < busy_until_)
      next_page_ = ended + std::min(200 * (ended - began), pause_max);
  }

  /// There is no pass.
  void idled(std::uint64_t insertions) { outrun_ = insertions; }

  time next_page(std::uint64_t insertions) const {
    return insertions - outrun_ < page_credit_ ? next_page_ : time{};
  }

private:
  std::uint64_t page_credit_;
  std::uint64_t outrun_ = 0; // insertions
  time busy_until_{};
  time next_page_{};
};

} // namespace troupe::entities
