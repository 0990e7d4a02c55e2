#pragma once

#include <algorithm>
#include <chrono>

namespace troupe::entities {

/// Shares a partition's time between batches, whose senders wait, and
/// background work. While batches arrive, background steps are short and take
/// at most half of the time. They last longer if the batches do, so neither
/// side starves.
class step_pacer {
public:
  using time = std::chrono::nanoseconds;

  static constexpr time step_max = std::chrono::milliseconds{5};

  void ran_batch(time began, time ended) {
    batch_time_ += ended - began;
    shared_until_ = ended + std::chrono::milliseconds{250};
  }

  void ran_background(time began, time ended) {
    batch_time_ = {};
    next_background_ = ended < shared_until_ ? ended + (ended - began) : ended;
  }

  time next_background() const { return next_background_; }

  time background_step(time now) const {
    return now < shared_until_ ? std::clamp<time>(
               batch_time_, std::chrono::milliseconds{1}, step_max)
                               : step_max;
  }

private:
  time batch_time_{}; // since the last background step
  time shared_until_{};
  time next_background_{};
};

} // namespace troupe::entities
