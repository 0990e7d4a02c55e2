#pragma once

#include <algorithm>
#include <cstdlib>

/// The size of a test in the quick and the long tier. A test that cannot be
/// made quick has the tag [long] instead.
namespace troupe::test {

/// Set by `test/run --long`.
inline bool is_long_tier() {
  static const bool is_set = std::getenv("TROUPE_TEST_LONG") != nullptr;
  return is_set;
}

template <class T>
T by_tier(T quick, T full) {
  return is_long_tier() ? full : quick;
}

inline constexpr unsigned quick_divisor = 20;

/// A number of seeds or rounds: all in the long tier, otherwise a part.
inline unsigned scaled(unsigned full, unsigned divisor = quick_divisor) {
  return by_tier(std::min(full, std::max(2u, full / divisor)), full);
}

} // namespace troupe::test
