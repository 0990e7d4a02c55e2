#pragma once

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/execution/host_environment.hpp>
#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// Ends a step when it has done enough work, and finds the keys and senders
/// whose handlers use more than their share of the time.
///
/// Handlers are timed only for a while after a step has run out of time.
class step_budget {
public:
  using time = std::chrono::nanoseconds;

  step_budget(store& data, host_environment& environment)
      : data_(data), environment_(environment) {}

  void begin(time now);
  bool is_spent() const { return is_spent_; }
  /// Not even the first handler of a kind of work may run. [INV-ENTITY-18]
  bool is_full() const { return data_.writes().size() >= full_step_bytes; }

  /// Follows each unit of work. The clock is read after 1, 4, 16, 32, 48, ...
  void count() {
    constexpr std::size_t items_max = 4096;
    ++items_;
    if (items_ >= items_max || data_.writes().size() >= data_.limits.step_bytes)
      is_spent_ = true;
    else if (is_timing_ || items_ == 1 || items_ == 4 || items_ % 16 == 0)
      check_time();
  }

  /// Precedes each handler. Each kind of work may run one in a spent step.
  void check_size() {
    constexpr std::size_t excess_max = 32;
    excess_ += data_.writes().size() >= data_.limits.step_bytes;
    TROUPE_ASSERT(excess_ <= excess_max,
                  "[INV-ENTITY-15] handlers continue in a step of {} bytes",
                  data_.writes().size());
  }

  /// Surround the handler of a message or timer. `flow` may be 0.
  void begin_handler() {
    if (is_timing_)
      began_ = environment_.read_clock();
  }
  void end_handler(std::string_view key, std::uint32_t flow) {
    was_slow_ = is_timing_ && charge(key, flow);
  }
  bool was_slow() const { return was_slow_; }

  bool has_used_share(std::string_view key) const {
    return !users_.empty() && is_over(hash_of(key));
  }
  bool has_used_share(std::uint32_t flow) const {
    return !users_.empty() && is_over(flow);
  }

private:
  struct user {
    time paid_until{};
    /// Slow handlers raise it, and fast ones lower it. A thread that is
    /// preempted now and then therefore blames nobody.
    int score = 0;
  };

  void check_time();
  bool charge(std::string_view key, std::uint32_t flow);
  void charge(std::uint64_t id, time used);
  bool is_over(std::uint64_t id) const;

  store& data_;
  host_environment& environment_;
  time now_{};
  std::size_t items_ = 0;
  std::size_t excess_ = 0; // the handlers since the step was full
  bool is_spent_ = false;
  bool is_timing_ = false;
  bool was_slow_ = false;
  time timing_until_{};
  time began_{};
  std::map<std::uint64_t, user> users_;
};

} // namespace troupe::entities
