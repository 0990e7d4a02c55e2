#include <troupe/cluster/entity/store/commit_history.hpp>

#include <troupe/cluster/entity/format/ordered_keys.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

// Each value is a position in the ring, followed by hashes. This record fills
// up, and then moves to its position.
static constexpr std::string_view filling_commits_key = "filling";

void commit_history::add(std::string_view transaction) {
  auto before = records_.find(filling_commits_key);
  std::string value{before.value_or(joined_fields(0))};
  value += ordered_key(hash_of(transaction));
  std::string_view hashes = value;
  std::uint32_t position = 0;
  read_fields(hashes, position);
  if (hashes.size() < ids_per_record * ordered_number_bytes)
    return records_.replace(filling_commits_key, before, value);
  records_.replace(filling_commits_key, before,
                   joined_fields((position + 1) % records_max));
  // No size of this table is counted, so the old value need not be read.
  records_.replace_sized(ordered_key(std::uint64_t{position}), 0, value);
}

bool commit_history::has(std::string_view transaction) {
  auto hash = ordered_key(hash_of(transaction));
  bool is_found = false;
  records_.scan({}, {}, [&](auto, auto value) {
    is_found = value.contains(hash);
    return !is_found;
  });
  return is_found;
}

} // namespace troupe::entities
