#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/proto/map.pb.h>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe {

/// Counts what partitions here did wrong, and says which of it people are told:
/// of each region one a second.
///
/// Threads: any.
class handler_failures {
public:
  explicit handler_failures(metrics::registry& to) : metrics_(to) {}

  /// The region is counted from now on, from zero.
  void expect(const std::string& region);

  /// One more. None: it is not told. Else how many were not before it.
  std::optional<std::uint64_t> add(const std::string& region, boot_time now);

  /// False if the log has had the same failure within the last minute.
  bool is_new(const handler_failure& failure) {
    return logged_.add(failure.region + '/' + std::to_string(failure.partition),
                       failure.where + failure.why);
  }

private:
  struct row {
    metrics::counter* all = nullptr;
    std::optional<boot_time> told_at;
    std::uint64_t left_out = 0;
  };
  row& at(const std::string& region);

  metrics::registry& metrics_;
  complaints logged_;
  std::mutex mutex_; // guards what follows
  std::map<std::string, row> rows_;
};

/// For who watches the events of one node: its partition goes on.
proto::Event to_event(handler_failure what, std::uint64_t wall_ms);
proto::Event to_event(dead_letter what, std::uint64_t wall_ms);

} // namespace troupe
