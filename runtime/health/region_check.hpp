#pragma once

#include <set>

#include <troupe/runtime/health/cluster_checks.hpp>

namespace troupe::health {

/// "n1 or n2"
std::string any_of_names(const names& all);

/// The checks of one region's partitions and replicas.
class region_check {
public:
  region_check(region_view region, const std::vector<node_row>& nodes,
               problems& found);

  void check_partitions();
  /// For a durable region. Returns the nodes whose full disks it has reported.
  std::set<std::string> check_replicas();

private:
  using numbers = std::vector<partition_id>;

  const node_row* find(const std::string& name) const {
    auto node = std::ranges::find(nodes_, name, &node_row::name);
    return node == nodes_.end() ? nullptr : &*node;
  }
  bool is_running(const std::string& name) const {
    return find(name) && runs(find(name)->state);
  }
  bool has_roles(const std::string& name) const;
  /// Nothing stands in the way of a partition that a split has just added.
  bool is_settling(const partition_row& p) const {
    return p.is_new && all_hosts_run_ && p.failure.empty() && !p.quarantined;
  }

  /// For the conditions that begin with "{count} partitions of region".
  template <const condition& Condition>
  void report(std::size_t count, const auto&... values) {
    if (count > 0)
      add<Condition>(found_, count, region_.region, values...);
  }

  template <const condition& More>
  void check_stopped(std::size_t named_max, auto is_stopped);
  void check_owners();
  void check_stored_images();
  void explain_unassigned(const numbers& partitions, bool are_queued);
  void check_affinity();
  void check_restarts();
  void check_replica_counts(std::size_t minimum);
  void check_zones();
  std::set<std::string> check_full_disks(std::size_t minimum);
  void check_commits(std::size_t minimum);

  const region_view region_;
  const std::vector<node_row>& nodes_;
  problems& found_;
  // The running hosts that may take partitions, and why the others may not.
  names eligible_;
  names ineligible_;
  bool all_hosts_run_ = true;
};

} // namespace troupe::health
