#pragma once

#include <troupe/cluster/entity/key_range.hpp>
#include <troupe/cluster/entity/store.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

/// One partition's answer to a scan or an export.
proto::EntityPage page_of(store& data, const entity_type& type, key_range own,
                          const proto::ScanEntities& request);

/// A handler that stores one exported EntityRecord.
errc import_record(turn& current, std::string_view request);

} // namespace troupe::entities
