#pragma once

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/store/store.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

/// One partition's answer to a scan or an export.
proto::EntityPage page_of(store& data, const entity_type& type, key_range own,
                          const proto::ScanEntities& request);

} // namespace troupe::entities
