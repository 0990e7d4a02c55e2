#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <troupe/cluster/load/latency.hpp>
#include <troupe/proto/health.pb.h>

namespace troupe {

/// A reading of the counters and gauges of a region, or of a message type.
struct region_reading {
  std::uint64_t calls = 0;
  std::uint64_t errors = 0;
  latency_buckets requests{};
  std::uint64_t late_timers = 0;
  std::uint64_t outbox_messages = 0;
  std::uint64_t parked_messages = 0;
  std::uint64_t entities = 0;
  bool is_counting = false;
  latency_buckets handlers{};

  friend bool operator==(const region_reading&,
                         const region_reading&) = default;
};

/// A node's recent rates and latencies, for the console's charts. Idle regions
/// without entities take no space.
///
/// Threads: none of its own.
class activity_history {
public:
  static constexpr std::chrono::milliseconds step{5000};
  static constexpr std::size_t steps_max = 120;

  using readings = std::map<std::string, region_reading>;

  /// Ends a step. If the node stood still, `elapsed` covers several steps,
  /// which all get the average.
  void add(readings now, boot_time elapsed);
  /// Only the newest step is kept by message type.
  void add_types(const std::string& region, readings now, boot_time elapsed);
  /// Fills in the steps and regions.
  proto::NodeActivity read(const proto::ActivityQuery& query) const;

private:
  readings last_;
  std::deque<std::vector<proto::Activity>> steps_; // the newest first
  std::map<std::string, std::pair<readings, std::vector<proto::Activity>>>
      types_;
};

/// Adds the figures of another region or node.
void add_activity(proto::Activity& sum, const proto::Activity& part);

latency_buckets requests_of(const proto::Activity& activity);
latency_buckets handlers_of(const proto::Activity& activity);

} // namespace troupe
