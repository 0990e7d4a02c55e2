#pragma once

#include <chrono>

#include <troupe/runtime/management/regions.hpp>

namespace troupe::management {

/// Whether a node can serve, and how current its knowledge is.
struct node_health {
  bool live = true;        // false: it should be restarted
  bool ready = false;      // it is a member, and has a lease
  std::string reason;      // why not
  std::string detail = {}; // continues the reason, with names and addresses
  std::string step = {};   // that would make it ready; may be empty
  bool has_map = true;
  bool quorum = true;
  std::chrono::milliseconds age{0};
  bool never_heard = false; // a majority; `age` then counts from the start
  names unannounced = {};   // regions of its program that the map lacks
  bool is_stopping = false;
  bool awaits_election = false;      // its lease has only just expired
  std::string awaited_at_start = {}; // links or replicas; empty: nothing

  std::string full_reason() const {
    return detail.empty() ? reason : reason + ": " + detail;
  }
  view_age view() const { return {quorum, age.count(), has_map}; }
};

/// The cluster as one node knows it.
///
/// Threads: any. No function waits.
class status_source {
public:
  virtual node_status status() = 0;
  virtual node_health health() = 0;
  /// By id, including those that have left.
  virtual std::vector<node_row> nodes() = 0;
  /// By name.
  virtual std::vector<region_row> regions() = 0;
  virtual std::optional<region_view> region(std::string_view name) = 0;
  virtual std::optional<partition_row> partition(std::string_view region,
                                                 std::uint64_t number) = 0;

  // The cost of these does not depend on the number of partitions.
  virtual names region_names() = 0; // sorted
  virtual std::optional<std::uint32_t>
  partition_count(std::string_view region) = 0;
  /// 0 before the node has a map.
  virtual std::uint64_t map_version() = 0;

protected:
  ~status_source() = default;
};

} // namespace troupe::management
