#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <troupe/cluster/backup/cut_participant.hpp>
#include <troupe/cluster/map/growth.hpp>

namespace troupe::backup {

using region_growths = std::map<region_id, region_growth>;
/// The last change in the map of each durable partition that does not run.
using stopped_partitions = std::map<partition_key, log_index>;

/// One attempt at a consistent cut: all nodes hold their output, and only then
/// is any of them released.
///
/// In:         the nodes' replies, in any order; this node's map; timeouts.
/// Out:        the phase, whose request goes to the `awaited` nodes.
/// Invariants: [INV-STORE-4] in runtime/store/README.md.
/// Threads:    none of its own.
class cut_coordinator {
public:
  enum class phase : std::uint8_t {
    probing, // so that no node holds its output while another is absent
    holding,
    releasing,
    confirming, // awaits a map as new as those of all nodes
    done,
    failed,
  };
  /// From one version of the map.
  struct plan {
    std::set<node_id> nodes;
    std::set<partition_key> partitions; // that need an image
    region_growths growths;
    /// Several replicas may offer an image of these, and any of them will do.
    stopped_partitions stopped{};
  };
  struct reply {
    std::string error{};
    std::uint64_t map_version = 0;
    std::vector<partition_key> images{};
  };

  explicit cut_coordinator(plan of)
      : plan_(std::move(of)), awaited_(plan_.nodes) {}

  phase current() const { return phase_; }
  const std::set<node_id>& awaited() const { return awaited_; }
  const std::string& error() const { return error_; }
  /// After a failure: a stopped partition of which no replica has an image.
  std::optional<partition_key> unreadable() const { return unreadable_; }
  /// No epoch in the images is greater.
  std::uint64_t map_version() const { return held_version_; }

  /// Ignores repeated replies, and those to earlier phases.
  void receive(node_id from, phase to, const reply& answer);
  void see_map(std::uint64_t version, const region_growths& growths,
               const stopped_partitions& stopped = {});
  void fail(std::string_view reason);

private:
  plan plan_; // its partitions are those without an image
  phase phase_ = phase::probing;
  std::set<node_id> awaited_;
  std::uint64_t held_version_ = 0;
  std::uint64_t newest_version_ = 0;
  std::string error_;
  std::optional<partition_key> unreadable_;
};

} // namespace troupe::backup
