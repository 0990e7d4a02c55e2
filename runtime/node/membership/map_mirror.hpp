#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <troupe/actors/coordinator/ports.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/node/start_readiness.hpp>

namespace troupe {

/// A copy of the map for those who may not wait for the coordinator. It shares
/// the partitions with it. And which nodes this one reaches.
///
/// Threads: any reads; the coordinator's writes, and the links' in `set_path`.
class map_mirror {
public:
  struct summary {
    raft::leadership leadership;
    raft::configuration members;
    log_index version;
    std::uint32_t level = 0;
    std::uint64_t backup_time_ms = 0;
    std::uint64_t backup_interval_ms = 0;
    boot_time backup_seen_at{}; // when this node learnt of that time
    region_id next_region;
    std::uint64_t region_changes = 0; // how often one came, went or changed
    boot_time lease_end{0};
    boot_time started_at{0};     // of the coordinator; zero: there is none yet
    boot_time degraded_since{0}; // zero: not degraded
    boot_time awake_since{0};    // this process had stood still before
    boot_time updated_at{0};
    bool joined = false;
    std::string awaited_at_start; // see `start_readiness`
    std::string cluster_id;
    std::vector<node_id> suspected;
    std::vector<node_id> awaited_voters;
    std::vector<std::string> unannounced; // regions of this node
    named_keys::others other_keys;
    outage_set outages;
    std::vector<node_id> full_nodes;
    std::vector<failed_starts::row> starts_that_failed;

    /// Since when no majority of the voters is heard. Zero: one is, or a leader
    /// is known whose first answer may be on its way.
    boot_time silent_since(boot_time now) const {
      if (lease_end != boot_time{0})
        return now < lease_end ? boot_time{0}
                               : std::max(lease_end, awake_since);
      return leadership.leader ? boot_time{0} : started_at;
    }
    /// The time since the coordinator last ran, if that warrants a restart.
    std::optional<boot_time> stuck_for(boot_time now,
                                       const cluster_settings& times) const {
      if (joined && now - updated_at > times.lease + times.stop_deadline)
        return now - updated_at;
      return std::nullopt;
    }
  };
  /// A region that runs on here without a lease.
  struct degraded_region {
    boot_time since{0};
    std::string level; // the last alert
  };
  void update(const node_core& core, boot_time now, boot_time awake_since);
  void update_nodes(const node_core& core);
  void update(const region_record& region);
  /// One partition of it has changed.
  void update(const region_record& region, partition_id p);
  /// Of the node itself.
  void erase(region_id id);
  void happened(const proto::Event& event, boot_time now);
  /// A handler does not return, or it has.
  void handler_hangs(const hanging_handler& which, bool still, boot_time now);
  /// `nullopt`: there is no connection any more.
  void set_path(node_id peer, std::optional<node_id> via);
  link_paths paths() const;
  /// Names of those that are down, though this node has a link to them.
  std::vector<std::string> linked_and_down() const;

  summary state() const;
  log_index version() const;
  std::map<node_id, node_record> nodes() const;
  std::optional<node_record> node(node_id id) const;
  std::optional<node_record> node(std::string_view name) const;
  std::string name_of(node_id id) const;
  std::string name_of(region_id id) const;
  std::size_t voters_up_beside(node_id id) const;
  /// The names of the other voters without a connection to this one, `id`.
  std::vector<std::string> voters_out_of_reach(node_id id) const;
  std::vector<region_record> regions() const;
  std::optional<region_record> find(std::string_view name) const;
  std::optional<std::uint32_t> partition_count(std::string_view name) const;
  /// Splits have added the partitions from this one on within the last 30 s.
  std::optional<partition_id> first_new(region_id id, boot_time now) const;
  std::map<std::string, degraded_region> degraded() const;
  /// Regions whose answers here wait for a disk, and whose that is.
  std::set<std::pair<std::string, node_id>> blocked() const;
  /// Handlers that do not return, of this node.
  std::vector<hanging_handler> hanging(boot_time now) const;
  /// How many partitions each node owns, by region; of every region.
  std::map<node_id, std::map<std::string, std::uint32_t>> owned() const;
  /// Whether a partition is on the node, its state is on the way from there, or
  /// another one could keep it in its place.
  bool is_needed(node_id id) const;
  /// One that would have too few replicas without the node.
  std::optional<std::string> region_that_needs(node_id id) const;

private:
  std::uint64_t region_changes_ = 0; // the coordinator's thread
  std::uint64_t backup_time_ms_ = 0;
  boot_time backup_seen_at_{};
  start_readiness readiness_; // the same
  mutable std::mutex mutex_;
  summary state_;
  std::map<node_id, node_record> nodes_;
  std::map<region_id, region_record> regions_;
  std::map<std::string, degraded_region> degraded_;
  std::set<std::pair<std::string, node_id>> blocked_;
  std::map<partition_key, boot_time> new_until_;
  link_paths linked_;
  // By region; since when.
  struct hang {
    boot_time since{0};
    bool is_constructor = false;
    std::string key;
  };
  std::map<std::pair<std::string, partition_id>, hang> hanging_;
};

} // namespace troupe
