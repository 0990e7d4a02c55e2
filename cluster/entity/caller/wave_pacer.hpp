#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

namespace troupe::entities {

struct wave_config {
  std::chrono::nanoseconds delay_max{}; // 0: nothing waits
  std::size_t processors = 1;
};

/// Decides when a node's batches for durable partitions leave. Batches that
/// leave together form a wave, and share frames, wake-ups and disk writes on
/// all nodes. A wave waits until it has as many items as were recently open at
/// one time. The wait is limited to about the processor time of those items.
///
/// Threads: none of its own.
class wave_pacer {
public:
  using time = std::chrono::nanoseconds;

  /// Smaller waves are not worth a wait, and larger ones save little more.
  static constexpr std::size_t items_min = 4, items_max = 256;
  static constexpr time item_time = std::chrono::microseconds{400};

  explicit wave_pacer(wave_config settings) : config_(settings) {}

  void became_ready(std::size_t items) {
    ready_ += items;
    has_grown_ = has_grown_ || items > 0;
  }
  /// A batch that must not wait takes the others along.
  void hurry() { deadline_ = time::min(); }
  void answered(time now) { active_at_ = now; }

  /// When the ready batches leave, unless the wave is complete before.
  time due(time now) {
    if (deadline_ == time::max() && now - active_at_ > config_.delay_max) {
      waves_.clear(); // their callers have left, or are stalled
      callers_ = in_flight_ = 0;
    }
    callers_ = std::max(callers_, in_flight_ + ready_);
    if (std::exchange(has_grown_, false))
      active_at_ = now;
    auto callers = static_cast<std::int64_t>(callers_);
    auto processors = static_cast<std::int64_t>(config_.processors);
    if (deadline_ == time::max()) {
      began_ = now;
      deadline_ =
          now + std::min(config_.delay_max, item_time * callers / processors);
    }
    bool is_complete =
        callers_ < items_min || ready_ >= std::min(callers_, items_max);
    return is_complete ? time::min() : wait_end();
  }

  /// All ready batches have left. Their ids ascend.
  void sent(time now, std::uint64_t first_batch, std::size_t items) {
    bool is_incomplete = now >= wait_end();
    if (items > 0) {
      waves_.push_back({first_batch, items});
      in_flight_ += items;
    }
    if (waves_.size() > waves_max)
      drop_before(waves_[1].first_batch);
    if (is_incomplete)
      callers_ = in_flight_;
    deadline_ = time::max();
    ready_ = 0;
    active_at_ = now;
  }

  void ended(std::uint64_t batch, std::size_t items) {
    auto later =
        std::ranges::upper_bound(waves_, batch, {}, &wave::first_batch);
    if (later == waves_.begin())
      return;
    auto& own = *std::prev(later);
    own.items -= items;
    in_flight_ -= items;
    if (own.items == 0)
      drop_before(own.first_batch);
  }

  /// A later wave has ended, or several have left.
  bool is_overtaken(std::uint64_t batch) const { return batch < counts_from_; }

private:
  static constexpr std::size_t waves_max = 3;

  struct wave {
    std::uint64_t first_batch;
    std::size_t items; // in flight
  };

  // A call that stays alone may follow a fan-out of its own caller. After the
  // last reply, callers that return at all do so at once.
  time wait_end() const {
    if (in_flight_ + ready_ < items_min)
      return std::min(deadline_, began_ + item_time);
    return in_flight_ == 0 ? std::min(deadline_, active_at_ + item_time)
                           : deadline_;
  }

  void drop_before(std::uint64_t batch) {
    for (; waves_.front().first_batch < batch; waves_.pop_front())
      in_flight_ -= waves_.front().items;
    counts_from_ = batch;
  }

  wave_config config_;
  std::deque<wave> waves_;
  std::uint64_t counts_from_ = 0;
  std::size_t in_flight_ = 0; // of `waves_`
  std::size_t ready_ = 0;
  bool has_grown_ = false;  // since `due` was last called
  std::size_t callers_ = 0; // the most open items since a wave was incomplete
  time began_{};            // of the next wave, like the deadline
  time deadline_ = time::max();
  time active_at_{};
};

} // namespace troupe::entities
