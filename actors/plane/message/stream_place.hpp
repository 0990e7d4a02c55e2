#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

/// Where a message from outside the cluster stands: in which stream, and where
/// in it.
struct stream_place {
  std::string stream;
  std::uint64_t series = 0; // greater each time the stream's numbers begin anew
  std::uint64_t number = 0; // from 1
  bool replays = false;    // who remembers nothing of the stream gets all of it
  std::uint64_t after = 0; // not before this one is done
  /// When the stream stored it, in nanoseconds since 1970; 0: unknown.
  std::int64_t stored = 0;
  std::int64_t after_stored = 0;
  /// A new series may bring old messages that must run: in a work queue, or
  /// after a seek.
  bool queued = false;
  /// Of its partition, as the reader knows it; 0 unless the region can split.
  std::uint32_t modulus = 0;
  /// The sender sets a rejected message aside, so it needs the rejection.
  bool diverts = false;

  friend bool operator==(const stream_place&, const stream_place&) = default;
};

/// How the `conflict` ends that a partition says to a reader that is out of
/// date. Readers of all releases tell it from a handler's by these words.
constexpr std::string_view of_an_old_series =
    " is of before its numbers began anew";

} // namespace troupe
