#pragma once

#include <string>

#include <troupe/cluster/raft/random.hpp>

namespace troupe::test {

/// Changes or inserts a few bytes.
inline std::string mutated(std::string bytes, raft::random_engine& random) {
  for (auto count = 1 + random.below(3); count > 0; --count) {
    auto at = random.below(bytes.size());
    if (random.below(4) == 0)
      bytes.insert(at, random.below(10), '\xff');
    else
      bytes[at] = static_cast<char>(random.below(random.below(2) ? 8 : 256));
  }
  return bytes;
}

} // namespace troupe::test
