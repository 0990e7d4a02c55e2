#pragma once

#include <functional>

#include <troupe/cluster/entity/format/write_format.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>

namespace troupe::storage {

using write_visitor = std::function<void(entities::table, std::string_view,
                                         entities::written_value)>;

/// Visits the writes in one field of an entity partition's KeptState, including
/// those to `table::places`. Throws `malformed_data`.
void each_write_in(const replication::wire_field& field,
                   const write_visitor& visit);

/// Appends an entry with this list of writes to a KeptState.
void put_entry(std::string& state, std::string_view list);

/// Calls `use(wire_field)`. Throws `malformed_data`.
template <class F>
void each_field(std::string_view message, F use) {
  for (replication::wire_field field; take_field(message, field);)
    use(field);
  if (!message.empty())
    throw entities::malformed_data{};
}

} // namespace troupe::storage
