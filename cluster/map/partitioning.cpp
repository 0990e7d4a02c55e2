#include <troupe/cluster/map/partitioning.hpp>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace troupe {

std::uint64_t hash_of(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

partition_id partition_of(std::string_view key, std::uint32_t partitions) {
  return static_cast<partition_id>(hash_of(key) % partitions);
}

partition_id key_layout::partition_for(std::string_view key) const {
  return partition_for_hash(hash_of(key));
}

} // namespace troupe
