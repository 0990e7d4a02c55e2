#pragma once

#include <vector>

#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// A firing's identity depends only on the stored timer, so it is the same
/// after a restore. The timers that its handler sets, including the next
/// period, get their seed from it, and its external entries their ids. Any
/// other handler gives its timers a new seed. [INV-ENTITY-17]
std::string firing_of(std::string_view key, std::string_view name,
                      const timer& fired);

inline std::uint64_t seed_after(std::string_view firing) {
  return hash_of(firing);
}

/// Entries are counted by their kind, so that one more changes no other's id.
void name_external_entries(std::string_view region, std::string_view firing,
                           std::vector<outgoing>& output);

} // namespace troupe::entities
