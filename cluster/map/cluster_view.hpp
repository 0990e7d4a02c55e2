#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

class shard_map;
struct applied;

/// A node that belongs to the cluster, whether or not it is running.
struct cluster_member {
  std::string name;
  std::string address;      // host:port of its links
  std::string http_address; // empty: it serves no HTTP
  std::vector<std::string> roles;
  std::map<std::string, std::string> labels;
  troupe::liveness liveness = liveness::joining; // joining, up or down
  troupe::intent intent = intent::none;          // drain, restart or none

  friend bool operator==(const cluster_member&,
                         const cluster_member&) = default;
};

/// The members of a cluster and the owners of its partitions, at one moment.
/// It never changes, and is cheap to copy and to keep.
///
/// Threads: any.
class cluster_view {
public:
  /// The view of a node that has not joined: no members, and no regions.
  cluster_view();

  /// Differs after a restore or a recovery, which begin new event numbers.
  const std::string& cluster_id() const;
  /// The number of the last cluster event whose change it shows.
  std::uint64_t seq() const;

  /// In the order of their admission.
  const std::vector<cluster_member>& members() const;
  /// Sorted.
  std::vector<std::string> regions() const;
  /// 0 for an unknown region.
  std::uint32_t partitions(std::string_view region) const;
  /// None for an unknown region.
  std::optional<partition_id> partition_of(std::string_view region,
                                           std::string_view key) const;

  /// The name of the node that runs, starts or pauses the partition, if any.
  std::optional<std::string> owner(std::string_view region,
                                   partition_id partition) const;
  std::optional<std::string> owner(std::string_view region,
                                   std::string_view key) const;
  /// `unassigned` also for a partition that does not exist.
  troupe::stage stage(std::string_view region, partition_id partition) const;

  // -- for troupe itself ------------------------------------------------------

  explicit cluster_view(const shard_map& map);
  /// The view after one entry, at a cost that depends only on its `changes`.
  /// None if the entry has changed nothing that a view shows.
  std::optional<cluster_view> after(const shard_map& map,
                                    const applied& changes) const;

private:
  struct state;

  std::shared_ptr<const state> state_;
};

} // namespace troupe
