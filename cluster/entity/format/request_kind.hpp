#pragma once

#include <cstdint>

namespace troupe::entities {

/// What a node asks of a partition of entities. The numbers are sent.
enum class request_kind : std::uint8_t {
  batch = 1, // calls and messages; see batch.hpp
  /// Calls that have certainly not run. The reply may name keys whose records
  /// are still being read, instead of waiting for them.
  impatient_batch = 2,
  read_ahead = 3, // a batch whose records are to be read, and that does not run
  watch = 128,    // a WatchPoll
  index = 129,    // an IndexQuery for this partition
  gather = 130,   // an IndexQuery for several partitions of its node
  results = 131,  // a poll for the results of deferred calls
};

} // namespace troupe::entities
