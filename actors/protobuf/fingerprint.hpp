#pragma once

#include <cstdint>
#include <string_view>

#include <troupe/actors/protobuf/canonical.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

/// A hash that is the same for all encodings of a message, if this program can
/// parse it.
inline std::uint64_t fingerprint_of(std::string_view type,
                                    std::string_view bytes) {
  return hash_of(canonical_bytes(type, bytes));
}

} // namespace troupe
