#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/map/partitioning.hpp>

/// An `entity_list` names the entities whose data a record may quote, so that
/// their erasure can reach it. It is a region and a key for each.
namespace troupe::entities {

inline void add_to_list(std::string& list, std::string_view region,
                        std::string_view key) {
  put_fields(list, region, key);
}

/// Calls `visit(region, key)`.
void each_in_list(std::string_view list, auto visit) {
  for (std::string_view region, key; !list.empty(); visit(region, key))
    read_fields(list, region, key);
}

/// Stands for an entity where its key must not be copied.
inline std::uint64_t entity_digest(std::string_view region,
                                   std::string_view key) {
  return hash_of(joined_fields(region, key));
}

} // namespace troupe::entities
