#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::ctl {

/// What the name of a chain's file says, so that a listing finds any time:
///
///     START-CLUSTER-RANDOM-NUMBER-TIME[-full][-gap][-jump-EXPECTED].cut
///
/// The first three parts name the chain. A chain that version 0.2 has begun
/// keeps the names NUMBER.cut, and its indexes have the rest.
struct cut_name {
  std::string chain; // empty in such a chain
  std::uint64_t number = 0;
  std::uint64_t time_ms = 0;
  bool is_full = false;
  /// Before it, the follower has not looked at the cluster for some time.
  bool follows_gap = false;
  /// After a jump of the cluster time: its time by the follower's steady clock.
  std::uint64_t expected_ms = 0;

  bool follows_jump() const { return expected_ms > 0; }
  static std::optional<cut_name> parse(std::string_view file);
  std::string file() const;
  /// As `cluster_tag`.
  std::string cluster() const;
};

/// The first digits of a cluster's id.
std::string cluster_tag(const std::string& cluster_id);
std::string new_chain_name(const std::string& cluster_id,
                           std::uint64_t time_ms);

} // namespace troupe::ctl
