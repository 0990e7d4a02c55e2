#pragma once

#include <cstdint>
#include <string_view>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

/// The hash of the entity that a record belongs to. The table `has_entities`.
inline std::uint64_t entity_hash(table in, std::string_view key) {
  using enum key_form;
  auto form = paged_tables.at(index_of_table(in)).keys;
  if (std::string_view line; form == line_time_and_field)
    read_fields(key, line);
  if (form == time_and_field || form == time_and_hash
      || form == line_time_and_field)
    key = key.substr(ordered_number_bytes);
  if (form == hash || form == time_and_hash)
    return ordered_number<std::uint64_t>(key);
  auto owner = form == suffix ? entity_in(key) : key;
  if (form != entity && form != suffix)
    read_fields(key, owner);
  return hash_of(owner);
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
