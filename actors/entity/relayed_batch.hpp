#pragma once

#include <string>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/entity_type.hpp>

namespace troupe::entities {

/// Measures and traces the calls in a client's batch, as `entity_client` does
/// for the node's own calls. It may change the trace contexts in the batch.
/// The result takes the place of `done`.
completion observe_relayed_batch(data_plane& plane, const entity_type& type,
                                 std::string& batch, completion done);

} // namespace troupe::entities
