#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/proto/client.pb.h>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

// Turns declarations and queries into their stored forms. For a mistake, these
// functions throw `std::invalid_argument` with a text for users.

/// Differs for each name, kind and list of fields.
std::string view_id_of(const proto::ViewDefinition& view);
void check_view_name(std::string_view name);

/// Checks the indexes against the descriptor of the state.
std::vector<proto::ViewDefinition> define_indexes(const entity_type& type);

/// A sorted hash for each field and enum value that a state can contain.
std::vector<std::uint32_t> fields_of_state(const entity_type& type);

/// Has the range, the order and the limit of the page.
proto::IndexQuery query_for(const entity_type& type, const v1::Find& request);

} // namespace troupe::entities
