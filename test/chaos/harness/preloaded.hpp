#pragma once

#include <cstdint>
#include <string>

#include <test/chaos/harness/cluster.hpp>

namespace troupe::chaos {

/// A number that changes what one node sees of its machine.
class preloaded {
public:
  enum class what {
    wall_shift, // of its wall clock, in milliseconds
    slow_disk,  // so many milliseconds more for each sync
    own_disk,   // so many for each sync, however busy the machine's disk is
  };

  /// False, as it prints: nothing can be preloaded under sanitizers.
  static bool possible();

  /// From the node's next start on. The directory is for files of its own.
  preloaded(counter_node& of, const std::string& directory, what which);

  void set(std::int64_t number);

private:
  std::string file_;
};

} // namespace troupe::chaos
