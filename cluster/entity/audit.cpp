#include <troupe/cluster/entity/audit.hpp>

#include <troupe/cluster/entity/key_range.hpp>
#include <troupe/cluster/entity/store.hpp>

namespace troupe::entities {

std::string audit(std::string_view snapshot, partition_id partition) {
  store books{nullptr};
  std::uint64_t bytes = 0, foreign = 0;
  each_write(snapshot, [&](table in, std::string_view key, record_value value) {
    if (in == table::meta && value) { // it comes first
      books.apply(std::string{list_header} + joined_fields(in, key, *value));
    } else if (value && in != table::clients
               && std::ranges::count(paged_tables, in) > 0) {
      bytes += paged_table::bytes_of(key, *value);
      foreign += !key_range{partition, books.split.modulus}.has_hash(
          entity_hash(in, key));
    }
  });
  if (bytes != books.stored_bytes())
    return "has " + std::to_string(bytes) + " bytes of records instead of "
           + std::to_string(books.stored_bytes());
  if (foreign > 0 && books.split.modulus > 0
      && books.split.purge.table == split_state::finished)
    return "has " + std::to_string(foreign)
           + " records that a split should have moved";
  return {};
}

} // namespace troupe::entities
