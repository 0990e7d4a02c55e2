#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>

#include <test/model/digest.hpp>
#include <troupe/cluster/map/shard_map.hpp>

#include "shelf.hpp"

namespace troupe::model {

/// The nodes are numbered 1 to 3 and called A, B and C.
inline constexpr std::size_t node_count = 3;
inline std::string name_of(node_id id) {
  return {static_cast<char>('A' + id.value - 1)};
}

/// A log: its last entry, which knows the one before; 0: none.
using log_ref = std::uint32_t;

/// All logs that the map can have, as a tree, with the real map that each
/// makes.
class map_log {
public:
  struct entry {
    log_ref before = 0;
    log_index at;
    shard_map map;
    std::string label; // what it says, for people
    std::uint32_t row = 0;
    digest shown; // of the map, as far as it decides anything
  };

  /// Everybody is up, and nobody has the partition.
  map_log();

  log_ref first() const { return 1; }
  const entry& at(log_ref log) const { return entries_[log]; }
  const assignment& row(log_ref log) const {
    return *at(log).map.find(the_key);
  }
  const node_record& node(log_ref log, node_id id) const {
    return *at(log).map.node(id);
  }
  /// The log that ends behind `applied`, which is the beginning of this one.
  log_ref next(log_ref log, log_ref applied) const;

  /// Rows that are equal but for when they were written have one number.
  const assignment& at_row(std::uint32_t row) const { return rows_[row]; }

  /// 0: it would change nothing.
  log_ref append(log_ref to, const proto::MapEntry& what);

private:
  log_ref add(log_ref before, shard_map map, std::string label);

  std::deque<entry> entries_;
  std::deque<assignment> rows_;
  std::unordered_map<std::string, std::uint32_t> row_numbers_;
  std::unordered_map<std::string, log_ref> numbers_; // by what was appended
};

} // namespace troupe::model
