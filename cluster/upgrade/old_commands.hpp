#pragma once

#include <cstdint>
#include <optional>

#include <troupe/proto/map.pb.h>

namespace troupe::upgrade {

/// Where a map below level 16 behaved differently, in a way that no change to
/// the command can express.
struct old_rules {
  /// A program must state all options of a region as they are, or as they were
  /// before the first command changed any.
  bool compares_all_options = false;
  /// The event of a lost state does not say that it was never saved.
  bool omits_unsaved_cause = false;
  /// A split is never aborted, and switches without waiting for replicas. No
  /// replica set is provisional.
  bool lacks_aborts = false;
  /// A restore also starts the partitions of a region that has no host.
  bool starts_unhosted = false;
};

struct old_command {
  /// Without the fields that its level ignored. None: the level refused it.
  std::optional<proto::MapCommand> command;
  old_rules rules;
};

/// Converts a command from the log of a map at level 1, 2, 13, 14 or 15, so
/// that it changes the map as it did then. No release has stored other levels
/// below 16. [INV-UPGRADE-1]
old_command read_old_command(std::uint32_t level, proto::MapCommand command);

} // namespace troupe::upgrade
