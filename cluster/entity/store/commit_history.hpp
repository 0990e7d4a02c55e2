#pragma once

#include <string_view>

#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The hashes of the latest transactions whose commit a partition has passed
/// back. They form a ring of records, so nothing needs to expire. Only an
/// operator's decision reads them.
///
/// Invariants: [INV-TX-12] in ../README.md.
class commit_history {
public:
  static constexpr std::size_t ids_per_record = 16;
  static constexpr std::uint32_t records_max = 1 << 16;

  explicit commit_history(paged_table& records) : records_(records) {}

  void add(std::string_view transaction);
  /// It may read all records.
  bool has(std::string_view transaction);

private:
  paged_table& records_;
};

} // namespace troupe::entities
