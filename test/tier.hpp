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

/// A number of seeds or rounds: all in the long tier, otherwise a twentieth.
inline unsigned scaled(unsigned full) {
  return by_tier(std::min(full, std::max(2u, full / 20)), full);
}

} // namespace troupe::test
