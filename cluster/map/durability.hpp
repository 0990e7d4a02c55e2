#pragma once

#include <cstdint>

namespace troupe {

/// How much of a partition survives the end of its owner's process.
enum class durability : std::uint8_t {
  none = 0,   // only the state that is saved in a move or a planned stop
  replicated, // everything that was acknowledged
};

/// Whether a program has chosen the durability of a region.
enum class durability_choice : std::uint8_t {
  stated,
  /// It has not, and its actor shows no state. It may create the region.
  unstated,
  /// It has not, so it only joins a region that exists. A host then expects
  /// `none`, and a proxy takes what it finds.
  missing,
};

} // namespace troupe
