#pragma once

#include <cstdint>
#include <string_view>

#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// xxh3_64
std::uint64_t hash_of(std::string_view bytes);

/// The partition of a key in a region that never splits: its hash modulo the
/// number of partitions. Stored data and other programs depend on this mapping.
partition_id partition_of(std::string_view key, std::uint32_t partitions);

} // namespace troupe
