#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <caf/message.hpp>

#include <troupe/runtime/testing/cluster.hpp>
#include <troupe/runtime/testing/region.hpp>

namespace troupe::testing {

/// A stream from outside the cluster, in memory: brings its messages to a
/// region as NATS does, by the same reader, which moves, crashes and is cut off
/// like any partition. The stream itself loses nothing unless it is `put_back`.
///
/// Errors:  as those of `cluster`.
/// Threads: one. Lives no longer than its cluster.
class stream {
public:
  /// The reader is the partition of a region `<region>.feed.<name>`. `replays`:
  /// who has lost its state gets all messages again.
  stream(cluster& in, const std::string& name, const region& to,
         bool replays = false);

  /// Returns the message's number, from 1. Time does not pass.
  template <class... Ts>
  std::uint64_t publish(std::string key, Ts... xs) {
    return add(std::move(key), caf::make_message(std::move(xs)...));
  }
  /// RUNS until every message is done, for the cluster's `patience` at most.
  void finish();
  /// All readings end, as when their server was away for a moment.
  void interrupt();
  /// The same, and it has lost its messages behind this one, as by a power
  /// failure. The next ones get their numbers.
  void put_back(std::uint64_t last);

  const region& reader() const { return reader_; }

  class content; // for `runtime/testing/` alone

private:
  std::uint64_t add(std::string key, caf::message what);

  cluster& in_;
  std::shared_ptr<content> content_;
  region reader_;
};

} // namespace troupe::testing
