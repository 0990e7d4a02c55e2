#pragma once

#include <algorithm>
#include <chrono>
#include <stdexcept>

namespace troupe::calls {

/// The delay or the period of a timer. Any duration converts to it without an
/// overflow: it is rounded up, and limited to between 0 and 1,000 years.
struct timer_span {
  template <class Rep, class Period>
  timer_span(std::chrono::duration<Rep, Period> span)
      : value(std::chrono::ceil<std::chrono::milliseconds>(
          std::clamp<std::chrono::duration<long double, std::milli>>(
              span, {}, std::chrono::years{1000}))) {}

  std::chrono::milliseconds as_period() const {
    if (value.count() == 0)
      throw std::invalid_argument{"the period of a timer must be positive"};
    return value;
  }

  std::chrono::milliseconds value;
};

} // namespace troupe::calls
