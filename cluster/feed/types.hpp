#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/map/types.hpp>
#include <troupe/cluster/trace/trace_context.hpp>

namespace troupe::feed {

/// Nanoseconds since 1970, by the clock of who keeps the stream.
using stamp = std::int64_t;

/// A message of a stream on its way to its partition.
struct item {
  std::uint64_t number = 0; // in the stream
  stamp stored = 0;         // when
  partition_id partition = 0;
  std::uint32_t key_bytes = 0;
  std::string bytes;        // the key, and behind it the payload as it travels
  bool first = false;       // that its partition gets, or gets again
  std::uint64_t after = 0;  // the one before it, if that is on its way too
  std::uint64_t passed = 0; // the last one before it that is for no partition
  stamp after_stored = 0;
  trace_context trace{};

  std::string_view key() const {
    return std::string_view{bytes}.substr(0, key_bytes);
  }
  std::string_view payload() const {
    return std::string_view{bytes}.substr(key_bytes);
  }
};

/// A stream as it is found.
struct found_stream {
  stamp created = 0;
  std::uint64_t first = 1; // number of the oldest message that is left
  std::uint64_t last = 0;  // of the newest one; `first` - 1: there is none
  /// When the message that was asked about was stored; none: it is not there.
  std::optional<stamp> witness = {};
  /// It keeps messages until they are said to be done, and brings them again to
  /// the next reading: a work queue.
  bool queue = false;
  /// It was made since it was first looked for.
  bool fresh = false;
  /// Only some of its messages are read.
  bool partly = false;
  /// Without `witness`: when the last one before it was stored; 0: there is
  /// none.
  stamp before_witness = 0;
  stamp last_stored = 0; // when the newest one was; 0: unknown
};

/// Where reading begins: with this number, or with the first message that was
/// stored then or later.
struct beginning {
  std::uint64_t number = 0; // 0: by time
  stamp time = 0;
};

/// The operator's standing instructions to a feed.
struct controls {
  bool paused = false;
  // Messages in this inclusive range are skipped at their first failure.
  std::uint64_t skip_first = 0;
  std::uint64_t skip_last = 0;
  /// In this series, partitions ignore their offsets from earlier series.
  std::uint64_t reprocessed_series = 0;

  bool skips(std::uint64_t number) const {
    return number > 0 && number >= skip_first && number <= skip_last;
  }
  friend bool operator==(const controls&, const controls&) = default;
};

/// What a reader leaves to the next one. It claims only what is done, so an old
/// one costs repetition, and no more. [INV-FEED-4]
struct record {
  stamp created = 0;          // of the stream; 0: it was never read
  std::uint64_t series = 0;   // greater each time its numbers began anew
  std::uint64_t position = 0; // all up to it is done, but for `behind`
  stamp open_since = 0; // when the oldest message that is not done was stored
  // A message that was read, and when it was stored: numbers may come back.
  std::uint64_t witness = 0;
  stamp witness_stored = 0;
  struct late {
    partition_id partition = 0;
    std::uint64_t from = 0;    // the first that it has not done
    stamp stored = 0;          // about when
    std::uint64_t backlog = 0; // its unprocessed messages up to `witness`

    friend bool operator==(const late&, const late&) = default;
  };
  std::vector<late> behind;
  std::uint32_t partitions = 0; // of the region, for `behind`; 0: as it has now
  std::vector<std::uint64_t> skipped = {}; // which no replay brings
  feed::controls controls{};

  friend bool operator==(const record&, const record&) = default;
};

/// A message that its handler did not take yet.
struct failure {
  partition_id partition = 0;
  std::uint64_t number = 0;
  std::uint32_t tries = 0; // 0: it has got no answer for long
  std::string why;
};

/// What to do then. The command that skips it follows.
constexpr std::string_view if_silent =
    "the log of the partition's owner shows whether an outlet, a disk or a "
    "handler is blocking the message, which skipping neither ends nor undoes; "
    "if the handler has lost the response";

} // namespace troupe::feed

namespace troupe {

/// What a reader says of itself once a second, and when it stops.
struct feed_report {
  std::string region; // that the messages are for
  std::string stream;
  bool reads_here = true;     // false: it stops on this node
  std::string trouble;        // why it cannot be read now; empty: it is
  std::uint64_t lag = 0;      // messages that wait
  feed::stamp open_since = 0; // when the oldest of them was stored; 0: unknown
  std::size_t behind = 0;     // partitions that missed what others have done
  std::vector<feed::failure> held; // that have failed too often
  // Since the last report: messages done, failures, messages that expired.
  std::uint64_t done = 0;
  std::uint64_t failed = 0;
  std::uint64_t missed = 0;
  bool paused = false;
  std::uint64_t last = 0; // the newest sequence number known
};

} // namespace troupe
