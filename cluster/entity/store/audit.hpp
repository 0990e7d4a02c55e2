#pragma once

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// Compares the records of a partition's snapshot with its own bookkeeping.
/// Checksums cannot show that a copy was incomplete when it was made.
///
/// Errors: throws `malformed_data`.
class snapshot_audit {
public:
  explicit snapshot_audit(partition_id partition) : partition_(partition) {}

  /// `table::meta` comes first.
  void add(table in, std::string_view key, record_value value);
  /// The discrepancy, as the predicate of a sentence, or an empty text.
  std::string result() const;

private:
  partition_id partition_;
  store books_{nullptr};
  std::uint64_t bytes_ = 0;
  std::uint64_t foreign_ = 0;
  std::uint64_t states_ = 0;
};

/// The result for a snapshot that is one list.
inline std::string audit(std::string_view snapshot, partition_id partition) {
  snapshot_audit all{partition};
  each_write(snapshot, [&](auto... write) { all.add(write...); });
  return all.result();
}

} // namespace troupe::entities
