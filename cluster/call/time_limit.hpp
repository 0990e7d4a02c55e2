#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// The time that a request has, on the clock of the node that holds it.
struct time_limit {
  boot_time began{0};    // when it was sent
  boot_time deadline{0}; // 0: it has none

  explicit operator bool() const { return deadline != boot_time{0}; }
  boot_time span() const { return deadline - began; }
  /// The part that is kept for the reply's way back.
  boot_time margin() const {
    return std::min<boot_time>(span() / 16, std::chrono::milliseconds{100});
  }

  /// It has waited so long that the time of its handler matters.
  bool is_delayed(boot_time now) const { return now - began > span() / 16; }
  std::chrono::milliseconds left(boot_time now) const {
    return std::chrono::floor<std::chrono::milliseconds>(
        std::max(deadline - now, boot_time{0}));
  }

  /// Decides whether a handler that usually takes `cost` may start. A request
  /// that would be late even without a queue is no excess, so it runs.
  /// [INV-TURN-4]
  errc check_start(boot_time now, boot_time cost) const {
    if (now >= deadline)
      return errc::expired;
    if (cost == boot_time{0} && !is_delayed(now)) [[likely]]
      return errc::none;
    auto needed = cost + margin();
    return deadline - now < needed && needed < span() ? errc::overloaded
                                                      : errc::none;
  }
};

/// The text of a refusal by `time_limit::check_start`.
constexpr std::string_view why_too_late(errc code) {
  return code == errc::expired
             ? "the request has not run before its deadline"
             : "the request has not run, because the queue before it would "
               "make it miss its deadline";
}

/// Estimates how long some work takes. Most runs are shorter than the estimate,
/// and a single outlier does not raise it.
class duration_estimate {
public:
  void add(boot_time took) {
    samples_[next_++ % samples_.size()] = took;
    auto sorted = samples_;
    std::ranges::nth_element(sorted, sorted.begin() + 1, std::greater{});
    value_ = sorted[1];
  }
  boot_time value() const { return value_; }

private:
  std::array<boot_time, 8> samples_{};
  boot_time value_{0};
  std::uint8_t next_ = 0;
};

/// The same for the handlers of each message type.
class run_times {
public:
  void add(std::string_view type, boot_time took) {
    constexpr std::size_t types_max = 256;
    auto found = by_type_.find(type);
    if (found == by_type_.end() && by_type_.size() < types_max)
      found = by_type_.emplace(type, duration_estimate{}).first;
    if (found != by_type_.end())
      found->second.add(took);
  }
  boot_time of(std::string_view type) const {
    auto found = by_type_.find(type);
    return found == by_type_.end() ? boot_time{0} : found->second.value();
  }

private:
  std::map<std::string, duration_estimate, std::less<>> by_type_;
};

} // namespace troupe
