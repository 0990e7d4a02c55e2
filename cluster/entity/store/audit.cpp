#include <troupe/cluster/entity/store/audit.hpp>

#include <troupe/cluster/entity/format/key_range.hpp>

namespace troupe::entities {

void snapshot_audit::add(table in, std::string_view key, record_value value) {
  if (in == table::meta && value) {
    books_.apply(std::string{list_header} + joined_fields(in, key, *value));
  } else if (value && has_entities(in)) {
    bytes_ += paged_table::bytes_of(key, *value);
    states_ += in == table::states;
    foreign_ += !key_range{partition_, books_.split.modulus}.has_hash(
        entity_hash(in, key));
  }
}

std::string snapshot_audit::result() const {
  if (bytes_ != books_.stored_bytes())
    return "has " + std::to_string(bytes_) + " bytes of records instead of "
           + std::to_string(books_.stored_bytes());
  if (auto& census = books_.census();
      !census.uncounted_from && census.count != states_)
    return "has " + std::to_string(states_) + " states instead of "
           + std::to_string(census.count);
  if (foreign_ > 0 && books_.split.modulus > 0
      && books_.split.purge.table == split_state::finished)
    return "has " + std::to_string(foreign_)
           + " records that a split should have moved";
  return {};
}

} // namespace troupe::entities
