#pragma once

#include <algorithm>
#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/durability.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/growth.hpp>
#include <troupe/cluster/map/partition_table.hpp>
#include <troupe/cluster/map/wishes.hpp>

namespace troupe {

/// Most partitions that a region may have.
inline constexpr std::uint32_t partitions_max = 1u << 20;

/// The level says what the map's entries and snapshots may hold. Nodes write
/// what the map's level allows, so two releases have the same map while one
/// replaces the other.
inline constexpr std::uint32_t map_level_newest = 17;
/// No node serves at a lower level. See cluster/upgrade/README.md.
inline constexpr std::uint32_t map_level_oldest = 16;
/// Keys take turns, and a pausing partition serves while handlers wait.
inline constexpr std::uint32_t map_level_turns = 17;
/// Readings of clocks, and deadlines in the batches of entities.
inline constexpr std::uint32_t map_level_deadlines = 17;
/// Regions without a stated durability, and states saved without a quorum.
inline constexpr std::uint32_t map_level_defaults = 17;
/// The timers, subscriptions and monitors of partition actors are stored.
inline constexpr std::uint32_t map_level_registrations = 17;
/// Nodes have release numbers, and regions remember losses of data.
inline constexpr std::uint32_t map_level_releases = 17;
/// Messages and answers travel as records, several in a frame.
inline constexpr std::uint32_t map_level_records = 17;

enum class liveness : std::uint8_t { joining = 1, up, down, left, removed };

enum class intent : std::uint8_t { none = 0, drain, restart };

std::string_view to_string(liveness x);
std::string_view to_string(intent x);

inline constexpr auto machine_label = "troupe.machine";

/// Nodes of one zone may be lost together. A node that names none has its
/// machine as its zone, and those that name neither share one.
inline std::string_view
zone_in(const std::map<std::string, std::string>& labels) {
  auto label = labels.find("zone");
  if (label == labels.end())
    label = labels.find(machine_label);
  return label == labels.end() ? std::string_view{} : label->second;
}

/// What the cluster remembers of a node.
struct node_record {
  node_id id;
  std::string uuid; // 16 bytes
  std::string name;
  std::string address;      // host:port of its links
  std::string http_address; // empty: serves no HTTP
  troupe::incarnation incarnation;
  std::uint64_t boot_id = 0;
  std::vector<std::string> roles; // sorted
  std::map<std::string, std::string> labels;
  std::uint32_t weight = 100; // 100 is normal, 0 takes nothing
  troupe::liveness liveness = liveness::joining;
  troupe::intent intent = intent::none;
  std::uint64_t intent_time_us = 0;
  std::uint64_t since_us = 0; // wall clock at the last change of liveness
  std::string version;
  // The node states these when it comes up. Until then its lease is zero.
  std::chrono::milliseconds lease{0};
  std::chrono::milliseconds margin{0};
  bool keeps_disk = false;     // its data directory outlives the process
  bool reserved = false;       // for partitions that want a label of it
  bool stopped = false;        // down, in order after a drain; decides nothing
  bool decommissioned = false; // it leaves, or has left, for good
  std::uint32_t release = 0;   // of its program

  std::string_view zone() const { return zone_in(labels); }
  /// The map also remembers those that have left, or were removed.
  bool is_member() const {
    return liveness != liveness::left && liveness != liveness::removed;
  }
  /// Who has not said what it has is believed to have one.
  bool lacks_disk() const { return lease.count() > 0 && !keeps_disk; }
  /// May own partitions now.
  bool available() const {
    return liveness == liveness::up && intent == intent::none && weight > 0;
  }
};

enum class overrun_policy : std::uint8_t { wait = 0, fence, exit };

std::string_view to_string(overrun_policy x);

std::string_view to_string(durability x);

/// What all nodes that know a region must agree on.
struct region_settings {
  std::string name;
  std::uint32_t partitions = 64; // 1 to `partitions_max`
  std::string strategy = "balanced";
  std::map<std::string, std::string> strategy_options;
  std::vector<std::string> roles; // a host has all of them
  bool keep_running = false; // processes on while cut off, and says degraded
  overrun_policy overrun = overrun_policy::wait;
  troupe::durability durability = troupe::durability::none;
  partition_wishes wants{};
  /// So long a partition waits for a node that suits it, before any other takes
  /// it.
  std::chrono::milliseconds spill = spill_default;
  /// Of a durable region: so many disks are left when one is given up, where
  /// there are more than two hosts; else one fewer.
  std::uint32_t copies_min = copies_min_default; // 1 to `copies`
  /// The region hosts entities, so its partitions can be split.
  bool entities = false;
  /// It grows by itself up to this many partitions; 0: only on command.
  std::uint32_t grows_to = 0;

  static constexpr std::chrono::milliseconds spill_default{60'000};

  bool durable() const { return durability != troupe::durability::none; }
  /// Disks that have what a durable partition acknowledged, where there are so
  /// many hosts.
  static constexpr std::uint32_t copies = 3;
  static constexpr std::uint32_t copies_min_default = 2;

  friend bool operator==(const region_settings&,
                         const region_settings&) = default;
};

/// Names what differs: "partitions: 64 here, 32 in the cluster; ...". Empty if
/// nothing does.
std::string difference(const region_settings& mine,
                       const region_settings& theirs);

/// Why a node that says `mine` may not know the region, and the command that
/// would change that.
failure other_settings(const region_settings& mine,
                       const region_settings& theirs);

struct region_record {
  region_id id;
  region_settings settings;
  /// Set once a command has changed the region: of each option that one has
  /// changed, another value that it had; of the others the present one.
  std::optional<region_settings> announced;
  std::vector<node_id> hosts; // sorted
  partition_table partitions;
  log_index version;    // raft index of the last change of its settings
  region_growth growth; // only if it hosts entities
  /// The program that created it chose no durability, so it gets no state.
  bool is_durability_unstated = false;
  /// When a partition of these durable entities has last lost data.
  log_index rewound_at{};

  key_layout layout() const {
    return settings.entities ? growth.layout
                             : key_layout{0, settings.partitions};
  }
  bool has_host(node_id node) const {
    return std::ranges::binary_search(hosts, node);
  }
  /// Whether a node that states these settings may know the region. Options
  /// that a command has changed do not count, because the programs' values
  /// differ while one release replaces another.
  bool agrees(const region_settings& mine) const;
  /// The same, but it ignores durability once a command has changed an option.
  /// Entries are applied by this rule, and the leader checks the rest before.
  bool options_agree(const region_settings& mine) const;
};

} // namespace troupe
