#pragma once

#include <cstdint>
#include <string_view>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

/// The hash of the entity key that a paged record belongs to. Cursors of
/// clients belong to none.
inline std::uint64_t entity_hash(table in, std::string_view key) {
  if (in == table::views)
    return hash_of(entity_in(key));
  if (std::string_view line; in == table::lines)
    read_fields(key, line);
  if (in == table::timers || in == table::expiries || in == table::lines)
    key = key.substr(ordered_number_bytes); // after the time
  if (in == table::recorded || in == table::expiries
      || in == table::reply_usage)
    return ordered_number<std::uint64_t>(key);
  auto entity = key;
  if (in != table::states && in != table::timer_names && in != table::maps
      && in != table::holds)
    read_fields(key, entity);
  return hash_of(entity);
}

/// The keys of one partition. After a split, it stores other keys for a while.
struct key_range {
  partition_id partition = 0;
  std::uint32_t modulus = 1; // 0: no keys

  bool has_hash(std::uint64_t hash) const {
    return modulus > 0 && hash % modulus == partition;
  }
  bool has(std::string_view key) const { return has_hash(hash_of(key)); }
};

} // namespace troupe::entities
