#pragma once

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/objects/object_transfers.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

/// One partition's answer to a scan or an export. `objects` is null unless the
/// type has them. Throws `handler_refusal` if a state cannot be given.
proto::EntityPage page_of(store& data, const entity_type& type, key_range own,
                          const proto::ScanEntities& request,
                          object_transfers* objects = nullptr);

} // namespace troupe::entities
